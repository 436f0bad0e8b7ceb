dunlin_library(port_faults LEAN GROUP base SOURCES fault_switch.cpp faulty_ports.cpp LINK dunlin::vocabulary)
