// The tests of rows.
