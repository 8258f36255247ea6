#include "project/home/build_context.h"

#include <fmt/core.h>

#include "base/path.h"
#include "dockerfile/ignore.h"

namespace panal::project {

Result<std::vector<std::string>> list_context_files(const Disk& disk, const std::string& context,
                                                    const std::string& ignore_text,
                                                    const std::set<std::string>& skipped,
                                                    ContextLimits limits) {
  const PathPatterns ignored =
      PathPatterns::parse(ignore_text).value_or(PathPatterns());  // A build reports that.
  std::vector<std::string> files;
  std::string last = context;
  size_t bytes = 0;
  const bool is_complete =
      disk.walk(context, 4 * limits.files, [&](const std::string& path, const FileStatus& status) {
        const std::string relative = clean_path(path.substr(context.size()));
        const bool is_ignored = !relative.empty() && relative != ".dockerignore" && ignored.matches(relative);
        if ((is_ignored && !ignored.may_include_descendant(relative)) || skipped.contains(path))
          return Disk::Walk::kSkip;
        if (is_ignored || status.is_directory() || status.type == FileType::kOther) return Disk::Walk::kEnter;
        files.push_back(last = path);
        bytes += status.size;
        const bool fits =
            files.size() <= limits.files && bytes <= limits.bytes && status.size <= kMaxFileBytes;
        return fits ? Disk::Walk::kEnter : Disk::Walk::kStop;
      });
  if (is_complete) return files;
  return fail(
      Code::kTooLarge,
      fmt::format("the build context {} has more than {} files or {} MiB, at {}: leave its data out with "
                  ".dockerignore",
                  context, limits.files, limits.bytes >> 20, last));
}

}  // namespace panal::project
