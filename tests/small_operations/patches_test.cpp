// The tests of patches.
