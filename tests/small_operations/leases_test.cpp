// The tests of leases.
