// The launcher is process 1 of a machine's container. It opens the disks, drops its capabilities and starts QEMU. Then
// it answers DHCP, turns SIGTERM into the ACPI power button, and exits as QEMU does. It does not depend on the node's
// process, so a machine runs and reboots while Skerry is stopped.
//
// Like the shim, it is entered before any static constructor runs, which keeps it small.
#pragma once

namespace skerry::vm {

bool is_launcher(int argc, char** argv);
int launcher_main(char** argv);

}  // namespace skerry::vm
