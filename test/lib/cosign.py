"""Real cosign 2 and 3 with throwaway keys, set up so that they contact only the test's registry."""
import json
import os
from pathlib import Path

from .scratch import temp_dir
from .server import IMAGES, sh
from .skips import skip

POLICIES = "/apis/skerry.io/v1/imagesignaturepolicies"
TOOLS = Path(IMAGES).parent / "bin"
# These are the credentials of the tests' private registry.
LOGIN = ("--registry-username", "user", "--registry-password", "secret")


def cosign(version: int, *argv: str) -> None:
    program = TOOLS / f"cosign-{version}"
    if not program.exists():
        skip("cosign comes from conda-forge, and micromamba is not installed")
    result = sh(str(program), *argv, check=False, timeout=120, env={"HOME": temp_dir(), "PATH": os.environ["PATH"], "COSIGN_PASSWORD": ""})
    assert result.returncode == 0, result.stderr


class Key:
    """Without arguments, cosign generates the key. Otherwise they are those of `openssl genpkey -algorithm`."""

    def __init__(self, *algorithm: str) -> None:
        self.prefix = temp_dir() + "/cosign"
        if algorithm:
            sh("openssl", "genpkey", "-algorithm", *algorithm, "-out", self.prefix + ".pem")
            cosign(3, "import-key-pair", "--key", self.prefix + ".pem", "--output-key-prefix", self.prefix)
        else:
            cosign(3, "generate-key-pair", "--output-key-prefix", self.prefix)
        self.public = Path(self.prefix + ".pub").read_text()
        Path(self.prefix + ".root").write_text(json.dumps({"mediaType": "application/vnd.dev.sigstore.trustedroot+json;version=0.1"}))

    def sign(self, version: int, image: str, *flags: str, command: str = "sign") -> None:
        offline = ["--use-signing-config=false", "--trusted-root", self.prefix + ".root"] if version == 3 else []
        cosign(version, command, "--yes", "--key", self.prefix + ".key", "--tlog-upload=false", *offline, *flags, image)


def save(version: int, image: str) -> str:
    """Returns the path of a tar of what `cosign save` writes."""
    directory = temp_dir()
    cosign(version, "save", "--dir", directory + "/layout", image)
    sh("tar", "-cf", directory + "/image.tar", "-C", directory + "/layout", ".")
    return directory + "/image.tar"


def push_artifact(reference: str, name: str, value: str) -> str:
    """Pushes a ConfigMap with the real flux, as the file map.yaml. Returns the reference."""
    return push_files(reference, {"map.yaml": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"value": value}}}, value)


def push_files(reference: str, documents: dict[str, object], revision: str) -> str:
    directory = temp_dir()
    for name, document in documents.items():
        Path(directory, name).parent.mkdir(exist_ok=True)
        Path(directory, name).write_text(json.dumps(document))
    sh(str(TOOLS / "flux"), "push", "artifact", "oci://" + reference, "--path", directory, "--source", "test", "--revision", revision,
       "--insecure-registry", env={"HOME": temp_dir()})
    return reference


def policy(name: str, images: list[str], *keys: Key) -> dict[str, object]:
    return {"apiVersion": "skerry.io/v1", "kind": "ImageSignaturePolicy", "metadata": {"name": name},
            "spec": {"images": images, "publicKeys": [key.public for key in keys]}}
