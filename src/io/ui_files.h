// The files of the web UI, which the build embeds in the client and the daemon.
#pragma once
#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "io/stream.h"

namespace panal {

struct UiFile {
  std::string_view name;        // Relative to the UI's build directory.
  std::string_view type;        // For Content-Type.
  std::string_view etag;        // A hash of the content.
  std::string_view compressed;  // With gzip.
  size_t size_bytes = 0;        // Uncompressed.
};
std::span<const UiFile> ui_files();

// The uncompressed content of a file.
Result<std::string> read_ui_file(const std::string& name);
// Responds with a file, compressed if the client accepts that. Sends nothing if it fails.
Task<Result<>> send_ui_file(HttpExchange& http, std::string name);

}  // namespace panal
