#include "sys/process/find_program.h"

#include <unistd.h>

#include <cstdlib>

#include "base/text.h"

namespace panal {

std::string find_program(const std::string& program) {
  if (program.contains('/')) return ::access(program.c_str(), X_OK) == 0 ? program : "";
  const char* path = std::getenv("PATH");
  for (const auto& dir : split(path ? path : "", ':')) {
    const std::string candidate = dir + "/" + program;
    if (!dir.empty() && !program.empty() && ::access(candidate.c_str(), X_OK) == 0) return candidate;
  }
  return "";
}

}  // namespace panal
