// A JSON object that is stored under one key of a Secret in kube-system.
#pragma once

#include <string>

#include "kube/client/client.h"

namespace skerry::estate {

struct SecretRecord {
  // `value` is empty if the Secret does not exist. write() then creates it.
  static Result<SecretRecord> read(client::Client& client, const std::string& name, const char* key);
  static Json value_in(const Json& secret, const char* key);
  // Fails with Conflict or AlreadyExists if the Secret has changed since it was read.
  Status write(client::Client& client) const;
  // The Secret is deleted together with this Node.
  void set_owner(const api::Object& node);

  const char* key = nullptr;
  Json secret, value;
};

}  // namespace skerry::estate
