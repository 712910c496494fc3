#include "delivery/render/random_jobs.h"

#include <algorithm>
#include <cctype>
#include <set>

#include "delivery/render/objects.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

constexpr size_t kLongestJobName = 63, kSuffixLength = 6;

std::string name_of_rendered(const Json& object) { return json::str(object, {"metadata", "name"}); }

bool is_named_job_or_pod(const Json& object) {
  const std::string type = json::str(object, "apiVersion") + "/" + json::str(object, "kind");
  return (type == "batch/v1/Job" || type == "v1/Pod") && json::str(object, {"metadata", "generateName"}).empty();
}

std::string name_for_this_rendering(const Json& job, const Cluster& cluster) {
  const std::string time = std::to_string(cluster.now.time_since_epoch() / seconds(1));
  std::string name = name_of_rendered(job).substr(0, kLongestJobName - kSuffixLength - 1);
  if (name.ends_with('.')) name.pop_back();
  return name + "-" + tree::digest_of(cluster.seed + time + json::dump(job)).substr(0, kSuffixLength);
}

void replace_whole_words(std::string& text, const std::string& from, const std::string& to) {
  const auto continues_word = [&](size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  for (size_t at = text.find(from); at != std::string::npos;) {
    const bool is_whole = (at == 0 || !continues_word(at - 1)) && !continues_word(at + from.size());
    if (is_whole) text.replace(at, from.size(), to);
    at = text.find(from, at + (is_whole ? to.size() : 1));
  }
}

void replace_references(Json& root, const std::string& from, const std::string& to) {
  for (std::vector<Json*> pending{&root}; !pending.empty();) {
    Json& value = *pending.back();
    pending.pop_back();
    if (value.is_string()) replace_whole_words(value.get_ref<std::string&>(), from, to);
    if (!value.is_structured()) continue;
    for (Json& member : value) pending.push_back(&member);
  }
}

void rename_in_release(Json& release, const std::string& kind, const std::string& from, const std::string& to) {
  const std::string source = json::str(release, {"sources", kind + "/" + from});
  if (source.empty()) return;
  release["sources"][kind + "/" + to] = source;
  replace_references(release["notes"], from, to);
}

}  // namespace

bool has_job_or_pod(const Rendered& rendered) { return std::ranges::any_of(rendered.objects, is_named_job_or_pod); }

void rename_random_jobs(Rendered& rendered, const Rendered& other, const Cluster& cluster) {
  std::set<std::string> stable;
  for (const Json& object : other.objects) stable.insert(identity_of(object));
  for (Json& job : rendered.objects) {
    if (!is_named_job_or_pod(job) || stable.contains(identity_of(job))) continue;
    const std::string from = name_of_rendered(job), to = name_for_this_rendering(job, cluster);
    const bool is_unambiguous = std::ranges::count_if(rendered.objects, [&](const Json& object) {
                                  return name_of_rendered(object).contains(from);
                                }) == 1;
    for (Json& object : rendered.objects)
      if (is_unambiguous && json::str(object, "kind") != "Secret") replace_references(object, from, to);
    job["metadata"]["name"] = to;
    rename_in_release(rendered.release, json::str(job, "kind"), from, to);
  }
}

}  // namespace skerry::render
