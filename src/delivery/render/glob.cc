#include "delivery/render/glob.h"

#include "delivery/helm/functions.h"

namespace skerry::render {

Glob::Glob(std::string_view pattern, Star star) {
  std::string glob;
  for (const char c : pattern) {
    if (c != '*' || star == kWithinSegment) glob += c;
    else if (!glob.ends_with('*')) glob += "**";
  }
  if (auto regex = Regex::compile(helm::glob_expression(glob))) regex_ = std::move(*regex);
}

}  // namespace skerry::render
