// Claims, volumes and VolumeAttributesClasses that are deleted stay, by a finalizer, for as long as they are in use.
#pragma once

#include "control/controllers/part.h"

namespace skerry::controllers {

class InUseProtection : public Part {
 public:
  Result<Outcome> reconcile(const Key& key) final;

 protected:
  InUseProtection(Context& context, const api::Gvr& gvr, const char* finalizer);
  // False only on the server's word.
  virtual Result<bool> in_use(const api::Object& object) = 0;
  // One of its users has changed or is gone.
  void look_again(const Key& key);

  client::Cache& objects_;

 private:
  const char* const finalizer_;
};

// In use by pods that have a node, also by those that have ended.
class ClaimProtection final : public InUseProtection {
 public:
  explicit ClaimProtection(Context& context);

 private:
  Result<bool> in_use(const api::Object& claim) override;
};

// In use while it is Bound.
class VolumeProtection final : public InUseProtection {
 public:
  explicit VolumeProtection(Context& context);

 private:
  Result<bool> in_use(const api::Object& volume) override;
};

// In use by volumes and claims that have it or are on their way to it.
class AttributesProtection final : public InUseProtection {
 public:
  explicit AttributesProtection(Context& context);

 private:
  Result<bool> in_use(const api::Object& attributes) override;
};

}  // namespace skerry::controllers
