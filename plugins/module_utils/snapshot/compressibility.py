# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Estimate whether SSH's compression makes the copy of a snapshot faster."""

from __future__ import annotations

import os
import zlib

SAMPLES, SAMPLE_BYTES = 32, 16 << 10
# Plain objects shrink to a fraction, which matters on a slow link. Encrypted Secrets and Helm releases hardly do.
WORTHWHILE_SHARE = 0.5


def is_compressible(path: str) -> bool:
    """Decides from evenly spaced samples, so its cost does not depend on the file's size."""
    with open(path, "rb") as stream:
        step = max(os.fstat(stream.fileno()).st_size // SAMPLES, SAMPLE_BYTES)
        samples = [os.pread(stream.fileno(), SAMPLE_BYTES, number * step) for number in range(SAMPLES)]
    data = b"".join(samples)
    return len(zlib.compress(data, 1)) < WORTHWHILE_SHARE * len(data)
