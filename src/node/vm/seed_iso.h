// Writes the CD image from which cloud-init's NoCloud data source reads: ISO 9660 with Joliet names and the label
// "cidata". Pure.
#pragma once

#include <map>
#include <string>

namespace skerry::vm {

// `files` are by name. There may be up to eight, with lower-case ASCII names of up to 24 characters.
std::string make_seed_iso(const std::map<std::string, std::string>& files);

}  // namespace skerry::vm
