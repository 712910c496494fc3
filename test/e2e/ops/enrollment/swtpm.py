"""An emulated TPM. swtpm's local CA is its manufacturer."""
import atexit
import hashlib
import shutil
import socket
import subprocess
from pathlib import Path

from lib import require, sh, temp_dir

# TPM2_Clear by the platform hierarchy, which is what firmware sends.
CLEAR = bytes.fromhex("8002 0000001b 00000126 4000000c 00000009 40000009 0000 00 0000")


class Tpm:
    """`key` is the hash of the endorsement key in its certificate, and `authority` the file of the CA's certificate."""

    def __init__(self) -> None:
        directory = Path(temp_dir())
        self.socket, self.authority = f"{directory}/tpm", f"{directory}/ca.crt"
        (directory / "ca.conf").write_text(f"statedir = {directory}\nsigningkey = {directory}/ca.key\nissuercert = {self.authority}\n"
                                           f"certserial = {directory}/serial\n")
        (directory / "setup.conf").write_text(f"create_certs_tool = {shutil.which('swtpm_localca')}\n"
                                              f"create_certs_tool_config = {directory}/ca.conf\ncreate_certs_tool_options = /dev/null\n")
        sh("swtpm_setup", "--tpm2", "--tpmstate", str(directory), "--config", f"{directory}/setup.conf", "--create-ek-cert",
           "--write-ek-cert-files", str(directory))
        self._chip = subprocess.Popen(["swtpm", "socket", "--tpm2", "--tpmstate", f"dir={directory}", "--server", f"type=unixio,path={self.socket}",
                                       "--flags", "not-need-init,startup-clear"], stderr=subprocess.DEVNULL)
        atexit.register(self._chip.kill)
        require("the TPM listens", Path(self.socket).exists)
        pem = sh("openssl", "x509", "-inform", "der", "-in", f"{directory}/ek-rsa2048.crt", "-noout", "-pubkey").stdout
        sh("openssl", "pkey", "-pubin", "-outform", "der", "-out", f"{directory}/key.der", input=pem)
        self.key = hashlib.sha256((directory / "key.der").read_bytes()).hexdigest()

    def clear(self) -> None:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(self.socket)
            connection.sendall(CLEAR)
            if (code := connection.recv(4096)[6:10]) != bytes(4):
                raise RuntimeError("TPM2_Clear failed: " + code.hex())

    def remove(self) -> None:
        self._chip.kill()
        self._chip.wait()
        Path(self.socket).unlink()
