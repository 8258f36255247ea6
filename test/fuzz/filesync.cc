// Fuzzes the file list that a BuildKit client sends. Every accepted path must stay below the context
// directory.
#include "filesync/validate.h"
#include "fuzz.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  buildkit::ContextList list;
  if (!list.ParseFromArray(data, static_cast<int>(size))) return 0;
  const std::vector<buildkit::Stat> entries(list.entries().begin(), list.entries().end());
  for (const auto& entry : entries)
    MUST((unix_mode(go_mode(unix_mode(entry.mode()))) == unix_mode(entry.mode())));
  if (!validate_file_list(entries)) return 0;
  for (const auto& entry : entries) {
    MUST(!entry.path().empty() && !entry.path().starts_with('/'));
    for (const char* part : {"/../", "/./", "//"}) MUST(!("/" + entry.path() + "/").contains(part));
  }
  return 0;
}
