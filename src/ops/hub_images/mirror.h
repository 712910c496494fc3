// Mirror: pins image references to digests, and keeps their images in a BlobStore. Thread-safe.
//
// The pins are in the datastore, so a new leader or a restored hub has the same ones, and downloads the images again.
#pragma once

#include <atomic>
#include <map>
#include <optional>

#include "delivery/fleet/requirements/image_mirror.h"
#include "kube/client/add_on.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"
#include "ops/hub_images/blob_store.h"

namespace skerry::hub_images {

struct MirrorSettings {
  std::vector<std::string> prefixes{};  // "docker.io", "example.com/shop" or "*"
  std::vector<std::string> architectures{};
  std::string registries_file{};
  oci::RegistryOptions registries{};

  // The error names the setting.
  Status check() const;
  bool covers(const runtime::Reference& reference) const;
};

class Mirror final : public fleet::ImageMirror, client::Reconciler {
 public:
  Mirror(client::AddOnContext& context, MirrorSettings settings);
  void start();
  void stop();
  const BlobStore& blobs() const { return blobs_; }
  // Returns the signatures of a pinned image as JSON. The hub does not know the sites' policies, so it asks the
  // registry only now, and at most once a minute for each image.
  Result<std::string> signatures(const std::string& digest);

  Result<api::ImagePins> pin(const std::set<std::string>& references) override;
  void keep_only(std::set<std::string> digests) override;
  void cancel() override;

 private:
  struct State {
    std::optional<api::ImagePins> pins{};         // Unset until they are read.
    std::map<std::string, MonoTime> asked{};      // When pin() last had each reference.
    std::optional<std::set<std::string>> kept{};  // Of a keep_only() that is not carried out yet.
    std::map<std::string, std::pair<MonoTime, Status>> signature_updates{};  // The key is the digest.
  };

  Result<client::Outcome> reconcile(const client::Key& key) override;
  std::optional<std::string> known_digest(const std::string& image);
  Result<std::string> add(const std::string& image, const runtime::Reference& reference);
  Status update_signatures(const std::string& digest);
  Status verify();
  Status remove_unused();
  Status repair();
  // These three need `changing_`.
  Result<api::ImagePins> load_pins();
  Status save_pins(const api::ImagePins& pins);
  Result<std::string> download(const runtime::Reference& reference);

  client::AddOnContext& context_;
  const MirrorSettings settings_;
  oci::RegistriesFile registries_;
  runtime::Pace pace_;
  std::atomic<bool> is_cancelled_{false};
  Mutex changing_;  // Held while the stored pins or blobs change. It is taken before `state_`.
  BlobStore blobs_;
  Guarded<State> state_;
  bool is_verified_ = false;  // the reconciler's
  client::Controller upkeep_;
};

}  // namespace skerry::hub_images
