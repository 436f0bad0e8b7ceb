// The tests of costs.
