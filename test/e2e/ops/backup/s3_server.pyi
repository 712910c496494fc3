"""The types of s3_server.py that typed modules use."""

class S3:
    flags: list[str]
    objects: dict[str, bytes]
    def __init__(self, address: str, folder: str) -> None: ...
    def names(self, part: str) -> list[str]: ...
