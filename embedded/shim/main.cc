// The shim as a program of its own. The whole executable would relocate 1 MB of tables for each pod.
#include "node/runtime/shim.h"

int main(int argc, char** argv) {
  return skerry::runtime::is_shim(argc, argv) ? skerry::runtime::shim_main(argc, argv) : 2;
}
