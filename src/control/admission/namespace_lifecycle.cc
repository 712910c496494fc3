#include "control/admission/match.h"
#include "control/admission/plugins.h"

namespace skerry::admission {
namespace {

// Nothing new in a namespace that is not there, or is going. (That some may not go is the registry's to say, as it also
// deletes them together.)
Status check_namespace_is_active(const Reader& reader, const Attempt& a) {
  const std::string& ns = a.request.ns;
  if (a.operation != api::Verb::kCreate || ns.empty() || a.request.gvr.resource == "namespaces") return {};
  if (a.request.gvr.resource == "localsubjectaccessreviews") return {};
  auto object = reader.find(api::kNamespaces, "", ns);
  if (!object) return namespace_not_found(ns);
  if (!object->meta().deleting) return {};
  Error error = refuse(a, "unable to create new content in namespace " + ns + " because it is being terminated");
  auto details = std::make_shared<ErrorDetails>(*error.details);
  details->causes.push_back({"NamespaceTerminating", "namespace " + ns + " is being terminated", "metadata.namespace"});
  error.details = std::move(details);
  return error;
}

class NamespaceLifecycle final : public Plugin {
 public:
  explicit NamespaceLifecycle(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "NamespaceLifecycle"; }

  // Before other plugins look for what is in the namespace.
  Status mutate(Attempt& a, Json&) override { return check_namespace_is_active(reader_, a); }

 private:
  Reader reader_;
};

class NamespaceRecheck final : public Plugin {
 public:
  explicit NamespaceRecheck(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "NamespaceLifecycle"; }

  Status validate(Attempt& a) override {
    return a.request.subresource.empty() ? check_namespace_is_active(reader_, a) : Status();
  }

 private:
  Reader reader_;
};

}  // namespace

std::unique_ptr<Plugin> make_namespace_lifecycle(Reader reader) {
  return std::make_unique<NamespaceLifecycle>(std::move(reader));
}

std::unique_ptr<Plugin> make_namespace_recheck(Reader reader) {
  return std::make_unique<NamespaceRecheck>(std::move(reader));
}

}  // namespace skerry::admission
