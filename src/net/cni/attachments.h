// Attachments calls CNI plugins for the interfaces of pods, so that every ADD is followed by its DEL.
//
// A file for each interface holds what its ADD was given, from before that is called. Its DEL gets the same, whatever
// has become of the configuration or of this process. In between, the pod's namespace is in /run/netns, where the
// daemons of plugins look.
//
// One call at a time for each pod.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "net/cni/plugins.h"

namespace skerry::cni {

// The directories of the records, below that of the pod network.
inline constexpr const char *kPrimaryRecords = "/cni", *kSecondaryRecords = "/secondary";

struct PodInterface {
  std::string pod_uid, name = "eth0";
};

class Attachments {
 public:
  Attachments(std::string instance, std::string directory, std::vector<std::string> bin_dirs)
      : instance_(std::move(instance)), directory_(std::move(directory)), bin_dirs_(std::move(bin_dirs)) {}

  // Returns the plugins' result. Unless the namespace has the interface already, `plan` supplies "list", "offers" and
  // "args".
  Result<Json> attach(const PodInterface& interface, const std::string& netns_path,
                      const std::function<Result<Json>()>& plan) const;
  // After an error, the record stays for another attempt.
  Status detach(const PodInterface& interface) const;
  // For a node that has stopped. Plugins may wait for the API server, so it skips a network once that has timed out.
  Status detach_all() const;
  // Whether the kernel has deleted a secondary interface together with the host's interface below it.
  bool has_vanished(const PodInterface& interface) const;
  std::vector<PodInterface> all() const;

 private:
  std::string record_path(const PodInterface& interface) const;
  std::string published_path(const PodInterface& interface) const;
  Json read_record(const PodInterface& interface) const;
  Status detach(const PodInterface& interface, const Json& record, std::chrono::milliseconds timeout) const;
  Status write_record(const PodInterface& interface, Json record) const;
  Call call_of(const PodInterface& interface, const Json& record) const;
  Result<Json> connect(const PodInterface& interface, const std::string& netns_path, Json record) const;

  const std::string instance_, directory_;
  const std::vector<std::string> bin_dirs_;
};

std::string pod_arguments(const std::string& ns, const std::string& name, const std::string& uid);

// Removes the instance's namespaces from /run/netns.
Status unpublish_namespaces(const std::string& instance);

}  // namespace skerry::cni
