// What the benchmarks with simulated nodes share: the nodes' certificates, their Node objects and their watches.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "../bench/http2.h"
#include "../harness/cluster.h"

namespace skerry::bench {

struct Box {
  Target target;
  std::string selector;  // with the digests of what it knows of the other nodes
  std::unique_ptr<Http2Connection> connection;
};

std::string node_name(int i);
std::string node_address(int i);

// Runs f(connection, i) for every i below `count`, on a few threads in the server's network. `f` returns a status code,
// and the benchmark fails unless all are successes. Without a token, the connections are the administrator's.
void for_all(test::Cluster& c, int count, const std::function<int(Connection&, int)>& f, const std::string& token = "");

std::vector<Json> all_nodes(test::Cluster& c);
// Joins the nodes, and creates their Leases and their Nodes, which are copies of `model`.
std::vector<Box> register_nodes(test::Cluster& c, int count, const Json& model);
// Gives each node the digests of the others' current outlines, as if it had watched them before.
void remember_outlines(test::Cluster& c, std::vector<Box>& boxes);

// The paths of the watches that every agent has. The first is that of its pods.
std::vector<std::string> watches_of_node(const Box& box, int i);
// An agent has one for each namespace in which it runs pods.
std::string watch_of_root_ca(const std::string& ns);

}  // namespace skerry::bench
