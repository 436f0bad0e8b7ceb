dunlin_protocol(sealing COLD)
