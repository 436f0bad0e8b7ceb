dunlin_library(port_faults LEAN SOURCES fault_switch.cpp faulty_ports.cpp LINK dunlin::vocabulary)
