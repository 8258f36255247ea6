// Fuzzes the conversion of dockerd's settings. The first line is its file, and each further one a flag.
// The same input also serves as a unit and as a script.
#include "base/text.h"
#include "fuzz.h"
#include "migration/host_text.h"
#include "migration/settings.h"

using namespace panal;
using namespace panal::migration;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::vector<std::string> lines = split(as_text(data, size), '\n');
  (void)parse_options_file(as_text(data, size));
  (void)parse_units(as_text(data, size));
  (void)parse_directives(as_text(data, size));
  (void)parse_job("", as_text(data, size));
  (void)is_attached_client({}, lines);
  const auto file = parse_json(lines[0]);
  if (!file || !file->is_object()) return 0;
  const Settings docker{file->get_object(), {lines.begin() + 1, lines.end()}};
  (void)docker_socket_of(docker);
  if (const auto converted = convert_settings(docker, docker.flags, {}))
    MUST(parse_options_file(format_options_file(converted->flags)) == converted->flags);
  return 0;
}
