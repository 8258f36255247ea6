#include "filesync/proxy.h"

#include <array>

#include "kit.pb.h"

namespace panal {

Task<void> send_bytes(Stream& from, RpcStream& to) {
  std::array<char, 16384> chunk;
  for (;;) {
    const auto n = co_await from.read(chunk);
    if (!n || *n == 0) break;
    kit::Bytes piece;
    piece.set_data(std::string(chunk.data(), *n));
    if (!co_await to.write(piece.SerializeAsString())) break;
  }
}

Task<void> take_bytes(RpcStream& from, Stream& to) {
  for (;;) {
    const auto message = co_await from.read();
    kit::Bytes piece;
    if (!message || !*message || !piece.ParseFromString(**message)) break;
    if (!co_await to.write(piece.data())) break;
  }
}

}  // namespace panal
