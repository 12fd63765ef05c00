# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The error that a double raises to interrupt a run."""


class Killed(BaseException):
    """Simulates SIGKILL or a power cut, which the run cannot handle."""
