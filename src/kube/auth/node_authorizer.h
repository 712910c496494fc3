// NodeAuthorizer: a node may read what its pods refer to, and write only about itself and its pods.
#pragma once

#include <map>
#include <set>
#include <shared_mutex>
#include <string>
#include <tuple>
#include <vector>

#include "kube/api/gateway.h"
#include "kube/api/parsed_object.h"
#include "kube/auth/authorizer.h"

namespace skerry::auth {

// Which node the user is (kube/api/node.h), if he is in system:nodes as well; otherwise empty.
std::string node_of(const api::UserInfo& user);

class NodeAuthorizer final : public Authorizer {
 public:
  // Feed: a pod was written or removed. `before`: what was fed of it last, if that is known. Any thread.
  void set_pod(const api::ParsedObject& pod, const api::ObjectPtr& before = nullptr);
  void erase_pod(const std::string& key);
  // The same for a PersistentVolume; null: it was removed.
  void set_volume(const std::string& name, const api::ParsedObject& volume);
  void set_attachment(const std::string& name, const api::ParsedObject& attachment);       // and for a VolumeAttachment
  void set_certificate_request(const std::string& key, const api::ParsedObject& request);  // a PodCertificateRequest
  // Every node may read the Secrets of the Ingresses that Skerry serves. Null: it was removed.
  void set_ingress(const std::string& key, const api::ParsedObject& ingress);
  void set_ingress_charter(const api::ObjectPtr& service);
  void set_gateway_charter(const api::ObjectPtr& service);  // and what that names

  // An opinion only on what nodes ask for: their pods' secrets and the like, then the rules of the role system:node.
  Decision authorize(const Attributes& attributes) const override;

 private:
  using Ref = std::tuple<std::string, std::string, std::string>;  // resource, namespace, name
  bool runs_on(const std::string& key, const std::string& node) const;
  using Referrers = std::map<Ref, std::map<std::string, int>>;  // -> node -> how many pods
  struct Pod {
    std::string node;
    std::vector<Referrers::iterator> refs;
  };
  void drop(const std::string& key);
  struct Volume {
    Ref claim;  // as the volume says: a claim can name any volume
    std::set<std::pair<std::string, std::string>> secrets;
    std::string deleted_by;        // the node that has to delete its data
    std::set<std::string> copies;  // The nodes in the record of a synchronous volume.
  };
  bool has_copy(const std::string& volume, const std::string& node) const;
  bool reaches_by_volume(const Attributes& attributes, const std::string& node) const;
  struct Ingress {
    std::string ns, class_name;
    std::set<std::string> secrets;
  };
  bool reaches_by_ingress(const Attributes& attributes) const;

  mutable std::shared_mutex mutex_;  // guards all below
  std::map<std::string, Pod> pods_;
  Referrers referrers_;
  std::map<std::string, Volume> volumes_;
  std::map<std::string, std::string> attachments_, certificate_requests_;  // their nodes
  std::map<std::string, Ingress> ingresses_;
  std::set<std::string> ingress_classes_;
  api::GatewayCharter gateways_;
};

}  // namespace skerry::auth
