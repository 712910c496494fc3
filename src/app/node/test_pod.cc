#include "app/node/test_pod.h"

#include "lib/os/files.h"

namespace skerry::app {
namespace {

constexpr char kTestPod[] = "skerry-test-pod";

// The container keeps running, because the agent removes an unknown pod as soon as one of its containers ends.
Status run_test_container(runtime::Runtime& runtime, const std::string& sandbox) {
  runtime::ContainerConfig config;
  config.name = "test";
  config.form = runtime::ContainerForm::kHostProgram;
  config.command = {"sleep", "60"};
  config.user.uid = config.user.gid = 65534;
  config.no_new_privileges = true;
  config.seccomp.type = runtime::Seccomp::Type::kRuntimeDefault;
  config.log_path = "test/0.log";
  const std::string id = TRY(runtime.create_container(sandbox, config));
  TRY(runtime.start_container(id));
  const runtime::ExecResult result = TRY(runtime.exec_sync(id, {"true"}, seconds(20)));
  if (result.exit_code == 0) return {};
  return internal_error("`true` ended with " + std::to_string(result.exit_code) + " " + result.err);
}

}  // namespace

Status run_test_pod(runtime::Runtime& runtime, const std::string& log_directory) {
  runtime::SandboxConfig config;
  config.pod_uid = config.pod_name = config.hostname = kTestPod;
  config.pod_namespace = "kube-system";
  config.log_directory = log_directory;
  config.cgroup_parent = std::string("besteffort/pod") + kTestPod;
  TRY(os::make_dirs(log_directory + "/test", 0700));
  const runtime::SandboxInfo sandbox = TRY(runtime.run_sandbox(config));
  Status ran = run_test_container(runtime, sandbox.id);
  (void)runtime.stop_sandbox(sandbox.id);
  (void)runtime.remove_sandbox(sandbox.id);
  (void)os::remove_tree(log_directory);
  return ran;
}

}  // namespace skerry::app
