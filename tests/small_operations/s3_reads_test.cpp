// The tests of s3_reads.
