// Plain manifests: which files of a directory hold objects, and which belong to other tools.
#pragma once

#include "delivery/render/original.h"

namespace skerry::render {

bool has_manifest_extension(std::string_view path);

// Adds the objects of these files. A file in which nothing looks like an object is skipped with a note, unless
// `reading` knows it as a manifest: then it is broken, and skipping it would prune its objects.
Status read_manifest_files(Reading& reading, const std::vector<std::string>& paths, Rendered& out);

// The same for one file, or for all that are in and below a directory and not hidden. Invalid for a directory that has
// no objects but the input of a tool that Skerry does not have.
Status read_manifests(Reading& reading, const std::string& path, Rendered& out);

// "Jsonnet" for "main.jsonnet". Empty if the file is not the input of a known tool that generates manifests.
std::string_view generator_of(std::string_view path);

}  // namespace skerry::render
