#include "cli/files/download.h"

#include <unistd.h>

#include "cli/files/output_file.h"
#include "cli/terminal/stdio.h"

namespace panal::cli {

Result<> download_to_stdout(const ArchiveSource& source) {
  return source([](std::string_view data) {
    write_or_exit(1, data);
    return true;
  });
}

Result<> download(const ArchiveSource& source, const std::string& file) {
  if (file.empty() && ::isatty(1))
    return fail(Code::kInvalid, "cowardly refusing to save to a terminal. Use the -o flag or redirect");
  if (file.empty()) return download_to_stdout(source);
  return write_output_file(file, 0600, [&](int fd) -> Result<> {
    Result<> written;
    TRYV(source([&](std::string_view data) {
      written = write_all(fd, data);
      return written.has_value();
    }));
    return written;
  });
}

}  // namespace panal::cli
