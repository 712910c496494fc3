// `skerry images list|import|tag|remove`: the images of this node, also while skerry runs.
#include <algorithm>
#include <cstdio>
#include <iostream>
#include <iterator>

#include "app/commands/command_line.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "app/config/options.h"
#include "lib/base/strings.h"
#include "node/runtime/archive.h"
#include "node/runtime/image_store.h"
#include "node/runtime/image_tag.h"

namespace skerry::app {
namespace {

std::string human(uint64_t bytes) {
  char buf[32];
  std::snprintf(buf, sizeof buf, "%.1f MB", static_cast<double>(bytes) / 1e6);
  return buf;
}

void print_header() { std::printf("%-60s %-19s %10s\n", "IMAGE", "ID", "SIZE"); }

void print(const runtime::ImageInfo& image) {
  std::string id = image.id.substr(0, 19);
  const char* kept = image.pinned ? "  pinned" : "";  // stands in the images directory
  std::vector<std::string> names = image.repo_tags;
  std::ranges::copy_if(image.repo_digests, std::back_inserter(names), runtime::is_url_image);
  if (names.empty()) names.emplace_back("<none>");
  for (const std::string& name : names)
    std::printf("%-60s %s %10s%s\n", name.c_str(), id.c_str(), human(image.size_bytes).c_str(), kept);
}

Status execute(const Options& options) {
  auto words = options.rest();
  Layout layout = layout_of(options);
  auto store = TRY(runtime::ImageStore::open(layout.data_dir + "/images", runtime::ImageStore::Role::kGuest));
  const std::string verb = words.empty() ? "" : words[0];
  if (verb == "list" || verb == "ls") {
    print_header();
    for (auto& image : store->list()) print(image);
    return {};
  }
  if (verb == "tag" && words.size() == 3) {
    print(TRY(runtime::tag_image(*store, words[1], words[2])));
    return {};
  }
  if (words.size() < 2 || (verb != "import" && verb != "remove" && verb != "rm"))
    return wrong_arguments("images", options.rest());
  for (size_t i = 1; i < words.size(); ++i) {
    if (verb == "import") {
      for (auto& image : TRY(runtime::import_archive(*store, words[i]))) print(image);
    } else {
      TRY(store->remove(words[i]));
      std::cout << "removed " << words[i] << "\n";
    }
  }
  return {};
}

}  // namespace

int run_images(const Args& args) {
  return run_command({.name = "images", .table = all_options(), .takes_words = true, .run = execute}, args);
}

}  // namespace skerry::app
