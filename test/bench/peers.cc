#include "../bench/peers.h"

#include <doctest/doctest.h>

#include <future>
#include <stdexcept>

namespace skerry::bench {
namespace {

const char* const kAdministrator = "/O=system:masters/CN=admin";

}  // namespace

PeerMachine::PeerMachine() : machine_(lan_, "peer") {
  openssl({"req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=peer-ca", "-keyout", path("ca.key"), "-out",
           path("ca.crt")});
  issue("server", "/CN=peer", "serverAuth");
}

void PeerMachine::openssl(std::vector<std::string> args) {
  args.insert(args.begin(), "openssl");
  const test::Output output = test::run(args);
  REQUIRE_MESSAGE(output.code == 0, output.err);
}

void PeerMachine::issue(const std::string& name, const std::string& subject, const std::string& usage) {
  openssl({"req", "-newkey", "rsa:2048", "-nodes", "-subj", subject, "-CA", path("ca.crt"), "-CAkey", path("ca.key"),
           "-addext", "extendedKeyUsage=" + usage, "-keyout", path(name + ".key"), "-out", path(name + ".crt")});
}

Endpoint PeerMachine::client(const std::string& subject) {
  issue("client", subject, "clientAuth");
  return {machine_.netns(),
          Target::with_certificate(test::read_file(path("client.crt")), test::read_file(path("client.key")))};
}

void PeerMachine::start(const std::vector<std::string>& argv) {
  programs_.push_back(std::make_unique<test::Background>(
      argv, test::RunOptions{.input = {}, .env = {}, .netns = machine_.netns()}, machine_.log_path()));
}

void PeerMachine::wait_until_served(const Endpoint& client, const std::string& path) {
  const auto is_served = [&] {
    try {
      enter_netns(client.netns);
      return Connection(client.target).request("GET", path) == 200;
    } catch (const std::runtime_error&) {
      return false;
    }
  };
  test::wait_for("the peer to serve " + path, [&] {
    for (const auto& program : programs_) REQUIRE_MESSAGE(program->running(), "a program of the peer has ended");
    return std::async(std::launch::async, is_served).get();
  });
}

std::vector<pid_t> PeerMachine::pids() const {
  std::vector<pid_t> pids;
  for (const auto& program : programs_) pids.push_back(program->pid());
  return pids;
}

Endpoint start_kubernetes(PeerMachine& machine, const std::string& programs) {
  const std::string etcd = "http://127.0.0.1:2379";
  machine.start({programs + "/etcd", "--data-dir=" + machine.path("etcd"), "--listen-client-urls=" + etcd,
                 "--advertise-client-urls=" + etcd, "--listen-peer-urls=http://127.0.0.1:2380", "--logger=zap"});
  machine.openssl({"genrsa", "-out", machine.path("tokens.key"), "2048"});
  machine.start({programs + "/kube-apiserver", "--etcd-servers=" + etcd, "--advertise-address=" + machine.ip(),
                 "--client-ca-file=" + machine.path("ca.crt"), "--tls-cert-file=" + machine.path("server.crt"),
                 "--tls-private-key-file=" + machine.path("server.key"),
                 "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
                 "--service-account-key-file=" + machine.path("tokens.key"),
                 "--service-account-signing-key-file=" + machine.path("tokens.key"),
                 "--service-cluster-ip-range=10.43.0.0/16", "--authorization-mode=Node,RBAC",
                 "--enable-admission-plugins=NodeRestriction", "--allow-privileged=true"});
  Endpoint administrator = machine.client(kAdministrator);
  machine.wait_until_served(administrator, "/readyz");
  return administrator;
}

Endpoint start_nginx(PeerMachine& machine, const std::string& program, const std::string& object,
                     const std::string& list) {
  REQUIRE_MESSAGE(object.find_first_of("'$\\") == std::string::npos, "nginx would interpret the object's text");
  test::write_file(machine.path("list"), list);
  std::string config = "daemon off; master_process off; pid " + machine.path("nginx.pid") + "; events {}\nhttp {\n";
  for (const char* kind : {"client_body", "proxy", "fastcgi", "uwsgi", "scgi"})
    config.append(kind).append("_temp_path ").append(machine.path("temporary")).append(";\n");
  config += R"(access_log off; keepalive_requests 10000000; default_type application/json;
    server {
      listen 6443 ssl; ssl_protocols TLSv1.3; ssl_certificate server.crt; ssl_certificate_key server.key;
      ssl_client_certificate ca.crt; ssl_verify_client on;
      location = /list { root )" +
            machine.path("") + "; }\nlocation / { return 200 '" + object + "'; } } }\n";
  test::write_file(machine.path("nginx.conf"), config);
  machine.start({program, "-e", "stderr", "-c", machine.path("nginx.conf")});
  Endpoint client = machine.client(kAdministrator);
  machine.wait_until_served(client, "/list");
  return client;
}

}  // namespace skerry::bench
