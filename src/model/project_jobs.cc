#include "model/project_jobs.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/path.h"

namespace panal {

static constexpr size_t kMaxEditedPathBytes = 255;

Result<> check_project_edit(const ProjectEdit& edit) {
  if (edit.files.size() > kMaxEditedFiles)
    return fail(Code::kTooLarge, fmt::format("an edit can have at most {} files", kMaxEditedFiles));
  std::set<std::string> names;
  for (const SourceText& file : edit.files) {
    const std::string& name = file.name;
    if (name.empty() || name.size() > kMaxEditedPathBytes || name != clean_path(name) ||
        std::ranges::any_of(name, [](unsigned char c) { return c < ' '; }))
      return fail(Code::kInvalid,
                  fmt::format("invalid file name \"{}\": expected a path of up to {} bytes below the "
                              "project's directory",
                              to_utf8(name.substr(0, kMaxEditedPathBytes)), kMaxEditedPathBytes));
    if (!names.insert(name).second) return fail(Code::kInvalid, name + " is given twice");
    if (!file.base64.empty() && (!file.text.empty() || !base64_decode(file.base64)))
      return fail(Code::kInvalid, name + " needs either Text or valid Base64");
  }
  for (const std::string& name : names)
    if (const auto below = names.lower_bound(name + "/");
        below != names.end() && below->starts_with(name + "/"))
      return fail(Code::kInvalid, name + " is given as a file and as a directory");
  return {};
}

}  // namespace panal
