#include "node/vm/seed_iso.h"

#include <cassert>
#include <cctype>
#include <cstdint>
#include <string_view>

namespace skerry::vm {
namespace {

constexpr size_t kIsoSector = 2048;

// The plain and the Joliet names each have a descriptor, two path tables and a root directory, and share the files.
struct NameSet {
  bool is_joliet;
  uint32_t descriptor, little_path_table, big_path_table, root;
};
constexpr NameSet kNameSets[] = {{false, 16, 19, 20, 23}, {true, 17, 21, 22, 24}};
constexpr uint32_t kTerminatorSector = 18, kFirstFileSector = 25;

std::string little(uint32_t number, size_t size) {
  std::string bytes;
  for (size_t i = 0; i < size; ++i) bytes += static_cast<char>(number >> (8 * i) & 0xff);
  return bytes;
}

std::string big(uint32_t number, size_t size) {
  const std::string bytes = little(number, size);
  return {bytes.rbegin(), bytes.rend()};
}

std::string both_orders(uint32_t number, size_t size) { return little(number, size) + big(number, size); }

std::string iso_text(std::string_view text, const NameSet& names, size_t padded_size = 0) {
  std::string out;
  for (size_t i = 0; i < text.size() || out.size() < padded_size; ++i) {
    if (names.is_joliet) out += '\0';
    out += i < text.size() ? text[i] : ' ';
  }
  return padded_size > 0 ? out.substr(0, padded_size) : out;
}

std::string iso_file_name(std::string name, const NameSet& names) {
  if (names.is_joliet) return iso_text(name + ";1", names);
  for (char& c : name) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return name + ".;1";
}

std::string directory_record(const std::string& name, uint32_t sector, size_t size, bool is_directory) {
  std::string record(2, '\0');
  record += both_orders(sector, 4) + both_orders(static_cast<uint32_t>(size), 4);
  record += {70, 1, 1, 0, 0, 0, 0};  // 1970-01-01
  record += {is_directory ? '\2' : '\0', 0, 0};
  record += both_orders(1, 2) + static_cast<char>(name.size()) + name;
  record.resize(record.size() + record.size() % 2);
  record[0] = static_cast<char>(record.size());
  return record;
}

std::string root_record(const NameSet& names, char name) {
  return directory_record({name}, names.root, kIsoSector, true);
}

std::string volume_descriptor(const NameSet& names, uint32_t sectors) {
  constexpr uint32_t kPathTableSize = 10;
  std::string d(kIsoSector, '\0');
  const auto put = [&](size_t offset, const std::string& bytes) { d.replace(offset, bytes.size(), bytes); };
  put(0, (names.is_joliet ? "\2" : "\1") + std::string("CD001\1"));
  put(8, iso_text("", names, 32) + iso_text("cidata", names, 32));
  put(80, both_orders(sectors, 4));
  if (names.is_joliet) put(88, "%/E");
  put(120, both_orders(1, 2) + both_orders(1, 2) + both_orders(kIsoSector, 2) + both_orders(kPathTableSize, 4));
  put(140, little(names.little_path_table, 4));
  put(148, big(names.big_path_table, 4));
  put(156, root_record(names, '\0') + iso_text("", names, 623));
  for (const size_t date : {813, 830, 847, 864}) put(date, std::string(16, '0'));  // None is specified.
  put(881, "\1");
  return d;
}

uint32_t sectors_for(size_t size) { return static_cast<uint32_t>((size + kIsoSector - 1) / kIsoSector); }

}  // namespace

std::string make_seed_iso(const std::map<std::string, std::string>& files) {
  // Some drivers read ahead, and fail at the end of a small disc.
  uint32_t sectors = kFirstFileSector + 16;
  for (const auto& [name, content] : files) sectors += sectors_for(content.size());
  std::string image(sectors * kIsoSector, '\0');
  const auto put = [&](uint32_t sector, const std::string& bytes) {
    image.replace(sector * kIsoSector, bytes.size(), bytes);
  };
  put(kTerminatorSector, "\377CD001\1");
  for (const NameSet& names : kNameSets) {
    put(names.descriptor, volume_descriptor(names, sectors));
    put(names.little_path_table, little(1, 2) + little(names.root, 4) + little(1, 2));
    put(names.big_path_table, little(1, 2) + big(names.root, 4) + big(1, 2));
    std::string directory = root_record(names, '\0') + root_record(names, '\1');
    uint32_t sector = kFirstFileSector;
    for (const auto& [name, content] : files) {
      directory += directory_record(iso_file_name(name, names), sector, content.size(), false);
      put(sector, content);
      sector += sectors_for(content.size());
    }
    assert(directory.size() <= kIsoSector);
    put(names.root, directory);
  }
  return image;
}

}  // namespace skerry::vm
