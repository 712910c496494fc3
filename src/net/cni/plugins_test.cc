#include "net/cni/plugins.h"

#include <doctest/doctest.h>

#include <cstdlib>

#include "lib/os/files.h"

using namespace skerry;

TEST_CASE("cni: what is a configuration") {
  const std::pair<const char*, size_t> cases[] = {
      {R"({"name":"n","cniVersion":"1.0.0","plugins":[{"type":"a"},{"type":"b"}]})", 2},
      {R"({"name":"n","cniVersion":"0.3.1","type":"a"})", 1},
      {R"({"name":"n","cniVersion":"0.2.0","type":"a"})", 0},
      {R"({"name":"n","cniVersion":"1.0.0","type":"../sh"})", 0},
      {R"({"name":"n","cniVersion":"1.0.0","plugins":7})", 0},
      {R"({"name":"n","cniVersion":"1.0.0","plugins":[7]})", 0},
      {"[]", 0}};
  for (const auto& [text, plugins] : cases)
    CHECK(json::list_of(cni::parse_configuration(text).value_or(Json()), "plugins").size() == plugins);
}

TEST_CASE("cni: a pod has the addresses of its own interface, one of each family") {
  const Json result = *json::parse_json(R"({"interfaces":[{"name":"cni0"},{"name":"eth0"}],"ips":[
      {"interface":0,"address":"10.0.0.1/24"},{"address":"nonsense"},{"interface":1,"address":"fd00::2/64"},
      {"address":"10.0.0.2/24"},{"interface":1,"address":"10.0.0.3/24"}]})");
  CHECK(cni::addresses_in(result, false) == std::vector<std::string>{"10.0.0.2", "fd00::2"});
  CHECK(cni::addresses_in(result, true) == std::vector<std::string>{"fd00::2", "10.0.0.2"});
}

TEST_CASE("cni: a plugin that fails, says nothing or hangs is an error") {
  char name[] = "/tmp/skerry-cni-XXXXXX";
  const std::string dir = ::mkdtemp(name);
  const std::pair<const char*, const char*> cases[] = {{R"(echo '{"code":7,"msg":"full"}'; exit 1)", "(ADD): full"},
                                                       {"echo panic >&2; exit 2", "(ADD): panic"},
                                                       {"true", "no result"},
                                                       {"sleep 600", "in time"}};
  for (const auto& [script, says] : cases) {
    REQUIRE(os::write_file_atomic(dir + "/p", std::string("#!/bin/sh\n") + script, 0755, os::Durability::kProcess));
    cni::Call call{{dir}, "c", "", "", *cni::parse_configuration(R"({"name":"n","cniVersion":"1.0.0","type":"p"})"),
                   {}};
    if (std::string_view(script).starts_with("sleep")) call.timeout = std::chrono::milliseconds(50);
    CHECK(cni::add(call).error().message.find(says) != std::string::npos);
  }
  CHECK(os::remove_tree(dir));
}
