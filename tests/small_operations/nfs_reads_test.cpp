// The tests of nfs_reads.
