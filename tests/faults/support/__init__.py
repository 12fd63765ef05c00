"""Code that campaigns share: steps, cases under the prober, and killing a playbook."""
