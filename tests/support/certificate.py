"""Certificates for servers on loopback."""
import subprocess


def self_signed(folder, name="IP:127.0.0.1"):
    """Returns the paths of a new certificate and of its key."""
    certificate, key = f"{folder}/certificate.pem", f"{folder}/key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=loopback",
                    "-addext", f"subjectAltName={name}", "-out", certificate, "-keyout", key], check=True, capture_output=True)
    return certificate, key


def signed_by(authority, folder, name):
    """Returns the paths of a new client certificate and of its key. The authority is a result of self_signed()."""
    certificate, key = f"{folder}/{name}.pem", f"{folder}/{name}.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
                    "-addext", "basicConstraints=CA:FALSE", "-CA", authority[0], "-CAkey", authority[1], "-out", certificate, "-keyout", key],
                   check=True, capture_output=True)
    return certificate, key
