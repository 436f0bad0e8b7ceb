// Tests of the sums of bytes and objects.
