#include "delivery/gitops/flux/bootstrap.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

namespace skerry::gitops::flux {
namespace {

// A site that gets the whole repository. Reading a FluxInstance has the given outcome.
class SiteWithInstance final : public client::Client {
 public:
  explicit SiteWithInstance(Status read) : read_(std::move(read)) {}

  Result<api::Response> send(api::Request request) override {
    if (request.gvr.resource == "fluxinstances") TRY(read_);
    api::Response response;
    response.object = api::Object::from_json(*json::parse_yaml("{metadata: {name: a}, spec: {supplied: {by: hub}}}"));
    return response;
  }
  Result<std::unique_ptr<api::Watch>> watch(api::Request /*request*/, api::WatchHandler /*handler*/) override {
    return internal_error("nothing is watched");
  }

 private:
  const Status read_;
};

Result<size_t> instances_kept(const Status& read) {
  SiteWithInstance site(read);
  render::Rendered rendered{.origins = {"a.yaml"}};
  rendered.objects.push_back(
      *json::parse_yaml("{apiVersion: fluxcd.controlplane.io/v1, kind: FluxInstance, metadata: {name: a}}"));
  TRY(drop_controllers(*json::parse_yaml("spec: {flux: {}}"), rendered, site));
  return rendered.objects.size();
}

TEST_CASE("flux: a FluxInstance is skipped only if it is known not to exist") {
  CHECK(instances_kept({}).value() == 1);
  CHECK(instances_kept(Error(Reason::kNotFound, "not found")).value() == 0);
  CHECK_FALSE(instances_kept(Error(Reason::kServiceUnavailable, "no leader")));
}

}  // namespace
}  // namespace skerry::gitops::flux
