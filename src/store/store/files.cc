#include "store/store/files.h"

#include <unistd.h>

namespace skerry::store {

void remove_database(const std::string& path) {
  for (const char* suffix : {"", "-journal", "-wal", "-shm"}) (void)::unlink((path + suffix).c_str());
}

}  // namespace skerry::store
