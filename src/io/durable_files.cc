#include "io/durable_files.h"

namespace panal {

Result<> write_all(DurableFiles::File& file, std::string_view data) {
  while (!data.empty()) {
    TRY(const size_t n, file.write(data));
    data.remove_prefix(n);
  }
  return {};
}

Result<> write_durably(DurableFiles::File& file, std::string_view data) {
  TRYV(write_all(file, data));
  return file.sync();
}

Result<> replace_file(DurableFiles& files, const std::string& path, std::string_view text) {
  const std::string temporary = path + ".new";
  TRY(const auto file, files.create(temporary));
  TRYV(write_durably(*file, text));
  return files.rename(temporary, path);
}

}  // namespace panal
