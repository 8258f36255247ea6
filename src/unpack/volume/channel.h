// One end of a replication stream, on two blocking descriptors that it does not own. The two ends take turns,
// so neither can block the other.
#pragma once
#include "unpack/volume/stream_parser.h"
#include "unpack/volume/zstd_writer.h"

namespace panal::replication {

class Channel {
 public:
  Channel(int input, int output);

  // Buffers the message until the next flush().
  Result<> send(const Message& message);
  Result<> flush() { return compressor_.flush(); }
  // The end of the stream is an error, because the protocol has a last message.
  Result<Message> receive();

 private:
  int input_;
  ZstdWriter compressor_;
  StreamParser parser_;
  std::string read_buffer_ = std::string(kVolumeChunkBytes, '\0');
};

}  // namespace panal::replication
