dunlin_library(port_faults SOURCES fault_switch.cpp faulty_ports.cpp LINK dunlin::vocabulary)
