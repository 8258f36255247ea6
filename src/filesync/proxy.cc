#include "filesync/proxy.h"

#include <array>

#include "buildkit.pb.h"

namespace panal {

Task<void> copy_to_rpc_stream(Stream& from, RpcStream& to) {
  std::array<char, 16384> buffer;
  for (;;) {
    const auto n = co_await from.read(buffer);
    if (!n || *n == 0) break;
    buildkit::Bytes data_message;
    data_message.set_data(std::string(buffer.data(), *n));
    if (!co_await to.write(data_message.SerializeAsString())) break;
  }
}

Task<void> copy_from_rpc_stream(RpcStream& from, Stream& to) {
  for (;;) {
    const auto message = co_await from.read();
    buildkit::Bytes data_message;
    if (!message || !*message || !data_message.ParseFromString(**message)) break;
    if (!co_await to.write(data_message.data())) break;
  }
}

}  // namespace panal
