// Requirements: what a site must know about all objects of a bundle before it applies the first of them.
#pragma once

#include <set>
#include <string>

#include "kube/api/image_pins.h"
#include "kube/client/client.h"

namespace skerry::fleet {

struct Requirements {
  std::set<std::string> images{};  // References. They stay at the hub.
  api::ImagePins pins{};
  std::set<std::string> backed_up_namespaces{};

  // Takes the images and BackupSchedules from a rendered object that has its namespace.
  void add_object(const Json& object);
  void add(const Requirements& other);
  // Takes the pins of `images` from those of the whole commit.
  void pin(const api::ImagePins& all);

  // What is sent to the site; null if that is nothing.
  Json to_json() const;
  static Requirements from_json(const Json& sent);
};

// Stores them in the site's cluster, before the bundle is applied. It writes only what has changed.
Status install_requirements(client::Client& client, const Requirements& requirements);

}  // namespace skerry::fleet
