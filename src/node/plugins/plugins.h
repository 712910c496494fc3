// Plugins: kubelet's directory, where the manifests of storage and device drivers look for their node.
//
//   plugins_registry/   a socket for each plugin       plugins/          drivers' sockets; volumes that are staged
//   pods/               volumes that are published     device-plugins/   the older way of devices
//
// It is made and watched once it is wanted: when a pod names a place in it as a hostPath, or where plugins_registry or
// device-plugins exists when the node starts. Until then it holds only the volumes of pods (volumes/kubelet_paths.h).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/json/json.h"
#include "node/plugins/grpc/plugin_registry.h"

namespace skerry::agent {

class Plugins {
 public:
  // Without a directory there are never any plugins.
  Plugins(std::string directory, const Clock& clock) : directory_(std::move(directory)), clock_(clock) {}

  // Both before start(). `opened` is called once, when the directory is there and before a pod sees it.
  void handle(const std::string& type, grpc::PluginHandler handler) { handlers_[type] = std::move(handler); }
  void on_open(std::function<void()> opened) { opened_.push_back(std::move(opened)); }

  void start();
  void stop();  // no handler runs afterwards
  // Before the pod's volumes are set up. Any thread.
  Status open_for(const Json& pod);
  const std::string& directory() const { return directory_; }

 private:
  Status open();

  const std::string directory_;
  const Clock& clock_;
  grpc::PluginRegistry::Handlers handlers_;
  std::vector<std::function<void()>> opened_;

  Mutex mutex_;  // guards all below
  std::unique_ptr<grpc::PluginRegistry> registry_;
  bool stopped_ = false;
};

}  // namespace skerry::agent
