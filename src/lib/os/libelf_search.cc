// The static libelf of Debian 13 (elfutils 0.192) calls these two functions but does not contain them.
//
// They set up and free a search tree that starts zeroed and that only elf_getdata_rawchunk() fills. libbpf does not
// call that, and a program that did would fail to link, so there is nothing to do. A complete libelf overrides them.
extern "C" {

[[gnu::weak]] void eu_search_tree_init(void* /*tree*/) {}
[[gnu::weak]] void eu_search_tree_fini(void* /*tree*/, void (* /*free_node*/)(void*)) {}
}
