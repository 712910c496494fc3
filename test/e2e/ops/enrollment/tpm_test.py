#!/usr/bin/env python3
"""A TPM's endorsement key approves a machine without a token. swtpm is the TPM, and its local CA the manufacturer."""
import atexit
import hashlib
import shutil
import subprocess
from pathlib import Path

from lib import check, done, require, sh, temp_dir
from machines import Office, mac


def manufacture():
    """Returns the TPM's socket, the hash of the key in its certificate, and the CA's certificate."""
    directory = Path(temp_dir())
    (directory / "ca.conf").write_text(f"statedir = {directory}\nsigningkey = {directory}/ca.key\nissuercert = {directory}/ca.crt\n"
                                       f"certserial = {directory}/serial\n")
    (directory / "setup.conf").write_text(f"create_certs_tool = {shutil.which('swtpm_localca')}\ncreate_certs_tool_config = {directory}/ca.conf\n"
                                          "create_certs_tool_options = /dev/null\n")
    sh("swtpm_setup", "--tpm2", "--tpmstate", str(directory), "--config", f"{directory}/setup.conf", "--create-ek-cert", "--write-ek-cert-files", str(directory))
    chip = subprocess.Popen(["swtpm", "socket", "--tpm2", "--tpmstate", f"dir={directory}", "--server", f"type=unixio,path={directory}/tpm",
                             "--flags", "not-need-init,startup-clear"], stderr=subprocess.DEVNULL)
    atexit.register(chip.kill)
    require("the TPM listens", (directory / "tpm").exists)
    pem = sh("openssl", "x509", "-inform", "der", "-in", f"{directory}/ek-rsa2048.crt", "-noout", "-pubkey").stdout
    sh("openssl", "pkey", "-pubin", "-outform", "der", "-out", f"{directory}/key.der", input=pem)
    return f"{directory}/tpm", hashlib.sha256((directory / "key.der").read_bytes()).hexdigest(), f"{directory}/ca.crt"


(ours, key, authority), (foreign, foreign_key, _) = manufacture(), manufacture()
hub = Office({"sites": {"oslo": {"machines": [{"name": "a", "tpm": key}]}, "bergen": {"machines": [{"name": "a", "mac": mac(2)}]}}},
             flags=("--hub-tpm-ca-file", authority))
hub.plug_in(1, "--tpm", ours)
other = hub.plug_in(2, "--tpm", foreign)
hub.plug_in(3, "--tpm", "/dev/null")
hub.sees("oslo", "Healthy")
check(hub.must("GET", "/apis/skerry.io/v1/machines/oslo.a")["spec"]["tpmCertified"], "the manufacturer's certificate is verified")
row = hub.shows(2, "Pending", "enrollment token")
check(row["tpm"] == foreign_key and "tpmCertified" not in row, "another manufacturer's is not, and having a TPM proves no MAC address")
hub.shows(3, "Pending", "TPM cannot be used")

other.stop()
hub.do("machines", "approve", row["fingerprint"])
other.argv[-1] = "off"
other.start(wait=False)
hub.shows(2, "Pending", "without its TPM")
other.stop()
other.argv[-1] = foreign
other.start(wait=False)
hub.sees("bergen", "Healthy")
done()
