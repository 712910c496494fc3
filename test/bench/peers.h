// The programs that Skerry's API server is compared with, each in a network namespace of its own.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "../bench/endpoint.h"
#include "../harness/cluster.h"

namespace skerry::bench {

// A machine with a certificate authority, and a serving certificate in server.crt and server.key of its directory.
class PeerMachine {
 public:
  PeerMachine();

  // A client with a new certificate for `subject`, such as "/O=system:masters/CN=admin".
  Endpoint client(const std::string& subject);
  std::string path(const std::string& name) const { return machine_.dir() + "/" + name; }
  const std::string& ip() const { return machine_.ip(); }
  void openssl(std::vector<std::string> args);

  // The program runs until this object is destroyed.
  void start(const std::vector<std::string>& argv);
  // Waits until port 6443 answers a GET of `path` with 200. Fails with the programs' log if one of them ends.
  void wait_until_served(const Endpoint& client, const std::string& path);
  std::vector<pid_t> pids() const;

 private:
  void issue(const std::string& name, const std::string& subject, const std::string& usage);

  test::Lan lan_;
  test::Machine machine_;
  std::vector<std::unique_ptr<test::Background>> programs_;
};

// Starts etcd and kube-apiserver from the directory `programs`, and returns an administrator.
Endpoint start_kubernetes(PeerMachine& machine, const std::string& programs);

// Starts nginx with one worker, and returns a client. It answers /list with `list` from a file, and every other path
// with `object` from memory.
Endpoint start_nginx(PeerMachine& machine, const std::string& program, const std::string& object,
                     const std::string& list);

}  // namespace skerry::bench
