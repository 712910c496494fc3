"""The Redis servers of one database, and who follows whom. Each begins as a follower of nobody, which takes no writes."""
import socket

PORT = 6379


class Member:
    def __init__(self, name, address, password):
        self.name, self.address, self.password = name, address, password
        self.info = dict(line.split(":", 1) for line in self.ask("INFO replication").splitlines() if ":" in line)
        self.is_primary = self.info["role"] == "master"

    def ask(self, command):
        with socket.create_connection((self.address, PORT), timeout=2) as connection, connection.makefile("rb") as answers:
            for line in "AUTH " + self.password, command:
                connection.sendall(line.encode() + b"\r\n")
                answer = answers.readline()
                if not answer.startswith((b"+", b"$")):
                    raise ConnectionError("%s answers %r" % (self.name, answer))
            return (answers.read(int(answer[1:])) if answer.startswith(b"$") else answer).decode()


def arrange(members):
    """Has all follow the primary; if there is none, the one that has most becomes it. Gives it, and how many are in step."""
    primary = max(members, key=lambda m: (m.is_primary, int(m.info.get("slave_repl_offset", 0))))
    if not primary.is_primary:
        primary.ask("REPLICAOF NO ONE")
    in_step = 0
    for member in members:
        if member is primary:
            continue
        if member.info.get("master_host") != primary.address:
            member.ask("REPLICAOF %s %d" % (primary.address, PORT))
        elif member.info["master_link_status"] == "up":
            in_step += 1
    return primary, in_step
