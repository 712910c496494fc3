// AnnotationReader: reads the annotations of an Ingress or a Service. A name without a prefix is ingress-nginx's.
#pragma once

#include <algorithm>
#include <memory>
#include <set>

#include "kube/api/ingress.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"
#include "net/ingress/references.h"

namespace skerry::ingress {

// Hands out values that are fit for a header, and remembers what nobody has asked for, or could use.
class AnnotationReader {
 public:
  explicit AnnotationReader(const Json& object) {
    // Traefik ignores the case of its names. Of two that differ only in case, one stays unread and is reported.
    const Json& written = json::object_or_empty(json::find(object, {"metadata", "annotations"}));
    for (const auto& item : written.items()) {
      const std::string lower = to_lower(item.key());
      const bool folds = lower.starts_with(kTraefikAnnotations) && !written.contains(lower) && !all_.contains(lower);
      all_[folds ? lower : item.key()] = item.value();
    }
    for (const auto& item : all_.items())
      if (item.key().find("ingress.kubernetes.io/") != std::string::npos || item.key() == api::kProxyProtocol ||
          item.key().starts_with("skerry.io/mirror") ||
          (item.key() == "kubernetes.io/ingress.allow-http" && item.value() == "false"))
        left_.insert(item.key());
  }

  std::string text(std::string_view name, std::string_view fallback = "") {
    std::string value(trim(json::str(all_, key(name), fallback)));
    std::ranges::replace_if(
        value, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
    left_.erase(key(name));
    return value;
  }
  bool flag(std::string_view name, bool fallback = false) {
    const auto value = parse_bool(text(name, fallback ? "true" : "false"));
    if (!value) refuse(name);
    return value.value_or(fallback);
  }
  int64_t number(std::string_view name, int64_t fallback, int64_t least, int64_t most = INT32_MAX) {
    const auto value = parse_int(text(name, std::to_string(fallback)));
    if (value && *value >= least && *value <= most) return *value;
    refuse(name);
    return fallback;
  }
  std::vector<std::string> list(std::string_view name, std::string_view fallback = "") {
    const std::string whole = text(name, fallback);
    std::vector<std::string> items;
    for (std::string_view item : split(whole, ','))
      if (!trim(item).empty()) items.emplace_back(trim(item));
    return items;
  }
  // Without spaces, and without nginx's variables.
  std::string word(std::string_view name, std::string_view fallback = "") {
    std::string value = text(name, fallback);
    if (value.find_first_of(" $") == value.npos) return value;
    refuse(name);
    return std::string(fallback);
  }
  std::shared_ptr<const Regex> pattern(std::string_view name) {
    if (text(name).empty()) return nullptr;
    if (auto made = Regex::compile(text(name)); made && made->size() <= kLargestPattern)
      return std::make_shared<Regex>(std::move(*made));
    refuse(name);
    return nullptr;
  }
  void refuse(std::string_view name) { left_.insert(key(name)); }
  // Of those that are set and begin with `name`: they were read, but have no effect.
  void note_idle(std::string_view name, std::string_view why) {
    for (const auto& item : all_.items())
      if (item.key().starts_with(key(name)) && !left_.contains(item.key()))
        idle_.push_back((item.key() + ": ").append(why));
  }
  bool has(std::string_view name) const { return all_.contains(key(name)); }
  bool has_any(std::string_view prefix) const {
    const auto& all = all_.get_ref<const Json::object_t&>();
    const auto next = all.lower_bound(key(prefix));
    return next != all.end() && next->first.starts_with(key(prefix));
  }
  std::string given(std::string_view name) const { return json::str(all_, key(name)); }
  const std::vector<std::string>& idle() const { return idle_; }
  const std::set<std::string>& left() const { return left_; }
  bool is_off(const std::string& name) const {
    return json::str(all_, name) == "false" || json::str(all_, name) == "off";
  }

 private:
  static constexpr size_t kLargestPattern = 500;

  static std::string key(std::string_view name) {
    return std::string(name.find('/') == name.npos ? api::kNginxAnnotations : "").append(name);
  }
  Json all_ = Json::object();
  std::set<std::string> left_;
  std::vector<std::string> idle_;
};

}  // namespace skerry::ingress
