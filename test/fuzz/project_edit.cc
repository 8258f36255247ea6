// Fuzzes the body of a project's edit. Accepted input must round-trip, and each of its files must have its
// own path below the project's directory.
#include <set>

#include "base/path.h"
#include "fuzz.h"
#include "model/project_jobs.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto request = decode_json<ProjectJobRequest>(as_text(data, size));
  if (!request || !check_project_edit(request->edit)) return 0;
  const std::string encoded = encode_json(*request);
  const auto reparsed = decode_json<ProjectJobRequest>(encoded);
  MUST(reparsed && encode_json(*reparsed) == encoded);

  std::set<std::string> paths;
  for (const SourceText& file : request->edit.files) {
    const std::string path = "/project/" + file.name;
    MUST(!path.contains('\0') && clean_absolute_path(path) == path);
    MUST(file.content().size() <= size);
    for (const std::string& other : paths) MUST(!is_within(path, other) && !is_within(other, path));
    paths.insert(path);
  }
  return 0;
}
