#include "node/pods/container_form.h"

#include <doctest/doctest.h>

#include "kube/api/runtime_classes.h"

using namespace skerry;
using namespace skerry::agent;

TEST_CASE("container form: the handler and the image's content decide it") {
  namespace classes = api::runtime_classes;
  using enum runtime::ContainerForm;
  using enum runtime::ImageContent;
  struct Row {
    std::string_view handler;
    const char* container;
    std::optional<runtime::ImageContent> content;
    runtime::ContainerForm form;
  };
  const Row rows[] = {
      {classes::kHost.handler, "first", {}, kHostProgram},
      {classes::kHost.handler, "second", kArtifact, kHostProgram},
      {classes::kHost.handler, "first", kFiles, kHostProgram},
      {classes::kHost.handler, "first", kSystem, kContainer},
      {classes::kHostRaw.handler, "first", {}, kRawProgram},
      {classes::kHostRaw.handler, "second", kArtifact, kRawProgram},
      {classes::kHostRaw.handler, "first", kFiles, kContainer},
      {classes::kVm.handler, "first", kSystem, kVirtualMachine},
      {classes::kVm.handler, "second", kArtifact, kContainer},
      {"host", "first", kArtifact, kContainer},
  };
  const Json pod = Json::parse(R"({"spec": {"containers": [{"name": "first"}, {"name": "second"}]}})");
  for (const Row& row : rows) {
    CAPTURE(&row - rows);
    CHECK(container_form(std::string(row.handler), pod, row.container, row.content) == row.form);
  }
}

TEST_CASE("container form: a raw program gets only the mounts that its pod asks for") {
  struct Row {
    const char* spec;
    const char* container;
    std::vector<std::string> kept;
  };
  const Row rows[] = {
      {"{}", R"({"volumeMounts": [{"name": "kube-api-access-x", "mountPath": "/token"}]})", {}},
      {"{}", R"({"volumeMounts": [{"name": "own", "mountPath": "/token"}]})", {"/token"}},
      {R"({"hostAliases": [{"ip": "192.0.2.1"}]})", "{}", {"/token", "/etc/hosts"}},
      {R"({"dnsPolicy": "ClusterFirstWithHostNet"})", "{}", {"/token", "/etc/resolv.conf"}},
  };
  for (const Row& row : rows) {
    CAPTURE(&row - rows);
    runtime::ContainerConfig config;
    config.command = {"true"};
    for (const char* path : {"/token", "/etc/hosts", "/etc/hostname", "/etc/resolv.conf", "/dev/termination-log"})
      config.mounts.push_back({.container_path = path});
    REQUIRE(adapt_to_raw_program({{"spec", Json::parse(row.spec)}}, Json::parse(row.container), config));
    std::vector<std::string> kept;
    for (const runtime::Mount& mount : config.mounts) kept.push_back(mount.container_path);
    CHECK(kept == row.kept);
  }
}
