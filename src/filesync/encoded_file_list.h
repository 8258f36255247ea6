// The file list of a transfer, kept in its protobuf encoding. That takes a fraction of the memory of decoded
// entries, and an unchanged directory is recognized by comparing bytes. The encoding is that of the field
// `entries` of buildkit::ContextList.
#pragma once
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "buildkit.pb.h"

namespace panal {

class EncodedFileList {
 public:
  // Decodes each entry of `encoded` and passes it to `edit`, which returns true if it has modified the entry.
  static Result<EncodedFileList> load(std::string_view encoded,
                                      const std::function<bool(buildkit::Stat&)>& edit);

  void append(const buildkit::Stat& entry);
  // Appends the entry of a STAT packet without decoding it. Returns false, and appends nothing, unless the
  // packet consists of exactly one `stat` field.
  bool append_packet(std::string_view packet);
  // Fails if an entry is malformed. It does not validate the paths; see validate.h.
  Result<std::vector<buildkit::Stat>> decode() const;

  const std::string& encoded() const { return encoded_; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // Equal entries may have different encodings, so lists that differ here may still describe the same files.
  bool operator==(const EncodedFileList&) const = default;

 private:
  std::string encoded_;
  size_t size_ = 0;
};

}  // namespace panal
