// The tests of closes.
