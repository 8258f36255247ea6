// Finds the foreign platforms whose programs this machine runs through binfmt_misc. The result is only
// advice, because the daemon does not see the handlers if binfmt_misc is not mounted in its mount namespace.
#pragma once
#include "image/index.h"

namespace panal {

// Finds only enabled handlers named qemu-ARCH. It does not check their flag F, without which a container
// needs its own copy of the emulator.
std::vector<ImagePlatform> emulated_platforms();
// Returns a sentence that names the remedy if the machine probably cannot run `platform`, or else "".
std::string emulation_advice(const ImagePlatform& platform);

}  // namespace panal
