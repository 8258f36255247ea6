#include "unpack/volume/stream_parser.h"

#include "base/check.h"

namespace panal::replication {

static constexpr int kMaxWindowLog = 23;  // 8 MiB

StreamParser::StreamParser() {
  CHECK(context_ != nullptr);
  ZSTD_DCtx_setParameter(context_.get(), ZSTD_d_windowLogMax, kMaxWindowLog);
}

void StreamParser::feed(std::string_view compressed) {
  input_ = compressed;
  input_offset_ = 0;
}

Result<std::optional<Message>> StreamParser::next() {
  for (;;) {
    TRY(const auto record, records_.next());
    if (record) {
      TRY(Message message, decode_message(*record));
      return message;
    }
    if (input_offset_ == input_.size() && !may_have_output_) return std::nullopt;
    ZSTD_inBuffer input{input_.data(), input_.size(), input_offset_};
    ZSTD_outBuffer output{output_.data(), output_.size(), 0};
    if (const size_t status = ZSTD_decompressStream(context_.get(), &output, &input); ZSTD_isError(status))
      return fail(Code::kInvalid,
                  std::string("the replication stream is damaged: ") + ZSTD_getErrorName(status));
    input_offset_ = input.pos;
    may_have_output_ = output.pos == output.size;
    records_.feed({output_.data(), output.pos});
  }
}

}  // namespace panal::replication
