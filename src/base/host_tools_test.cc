#include "base/host_tools.h"

#include <doctest/doctest.h>

namespace panal {

static auto host_with_only(const char* program) {
  return [program](const std::string& path) { return path == program; };
}

TEST_CASE("host tools: advice names only programs that the host has") {
  CHECK(missing_program_message("restic", "restic", host_with_only("/sbin/apk")) ==
        "restic is not installed: run \"apk add restic\"");
  CHECK(missing_program_message("ssh", "openssh-client", host_with_only("/usr/bin/dnf")) ==
        "ssh is not installed: run \"dnf install openssh-clients\"");
  CHECK(missing_program_message("restic", "restic", host_with_only("/bin/busybox")).ends_with("PATH"));
  CHECK(choose_host_tools(host_with_only("/usr/bin/doas")).join_docker_group ==
        "doas addgroup \"$USER\" docker");
}

}  // namespace panal
