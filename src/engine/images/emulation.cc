#include "engine/images/emulation.h"

#include <algorithm>

#include "base/fd.h"

namespace panal {

std::vector<ImagePlatform> emulated_platforms() {
  struct Emulator {
    const char* qemu_name;
    const char* architecture;
  };
  static constexpr Emulator kEmulators[] = {
      {"x86_64", "amd64"},    {"aarch64", "arm64"},      {"arm", "arm"},         {"i386", "386"},
      {"riscv64", "riscv64"}, {"s390x", "s390x"},        {"ppc64le", "ppc64le"}, {"mips64el", "mips64le"},
      {"mips64", "mips64"},   {"loongarch64", "loong64"}};
  constexpr size_t kMaxEntryBytes = 4096;
  std::vector<ImagePlatform> out;
  for (const Emulator& emulator : kEmulators) {
    const auto entry =
        read_file(std::string("/proc/sys/fs/binfmt_misc/qemu-") + emulator.qemu_name, kMaxEntryBytes);
    if (entry && entry->starts_with("enabled") && emulator.architecture != host_platform().architecture)
      out.push_back(normalize_platform({"linux", emulator.architecture, ""}));
  }
  return out;
}

std::string emulation_advice(const ImagePlatform& platform) {
  const std::string architecture = normalize_platform(platform).architecture;
  if (architecture.empty() || is_platform_compatible(platform, best_host_platform())) return "";
  if (std::ranges::count(emulated_platforms(), architecture, &ImagePlatform::architecture) > 0) return "";
  return "this " + host_platform().text() + " machine has no emulator for " + platform.text() +
         " programs: install the package qemu-user-static, or run the step in a stage that starts with FROM "
         "--platform=$BUILDPLATFORM";
}

}  // namespace panal
