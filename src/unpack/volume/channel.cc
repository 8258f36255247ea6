#include "unpack/volume/channel.h"

#include <cerrno>

#include "base/fd.h"

namespace panal::replication {

static constexpr int kStreamCompressionLevel = 1;

Channel::Channel(int input, int output)
    : input_(input), compressor_(kStreamCompressionLevel, [output](std::string_view bytes) {
        return write_all(output, bytes);
      }) {}

Result<> Channel::send(const Message& message) {
  FieldWriter fields;
  std::string bytes;
  TRYV(append_record(bytes, encode_message(message, fields)));
  return compressor_.write(bytes);
}

Result<Message> Channel::receive() {
  for (;;) {
    TRY(auto message, parser_.next());
    if (message) return std::move(*message);
    const ssize_t count = ::read(input_, read_buffer_.data(), read_buffer_.size());
    if (count < 0) return fail(sys_error(errno, "read"));
    if (count == 0) return fail(Code::kInternal, "the other node ended the transfer early");
    parser_.feed({read_buffer_.data(), static_cast<size_t>(count)});
  }
}

}  // namespace panal::replication
