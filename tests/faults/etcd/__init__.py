"""etcd: the quorum checks, damaged snapshots and dedicated machines."""
