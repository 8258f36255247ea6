#include "filtering_transport.h"

#include "wire.pb.h"

namespace panal::agents {
namespace {

uint64_t read_varint(std::string_view& in) {
  uint64_t out = 0;
  for (int shift = 0; !in.empty() && shift < 64; shift += 7) {
    const auto byte = static_cast<uint8_t>(in.front());
    in.remove_prefix(1);
    out |= static_cast<uint64_t>(byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  return out;
}

// One field in protobuf's wire format.
struct Field {
  uint64_t number;
  std::string_view bytes, encoded;  // `bytes` is the payload of a string or message.
};
Field read_field(std::string_view& in) {
  const std::string_view begin = in;
  const uint64_t tag = read_varint(in), value = read_varint(in);
  std::string_view bytes;
  if ((tag & 7) == 2) {
    bytes = in.substr(0, value);
    in.remove_prefix(bytes.size());
  }
  return {tag >> 3, bytes, begin.substr(0, begin.size() - in.size())};
}

bool is_mesh_row(std::string_view row) {
  while (!row.empty())
    if (const Field field = read_field(row); field.number == AssignmentRow::kKeyFieldNumber)
      return field.bytes.starts_with("mesh-");
  return false;
}

// Filters the wire format directly, because parsing the rows of all nodes would take longer than sending
// them.
std::string drop_mesh_rows(const std::string& update) {
  std::string out;
  for (std::string_view remaining = update; !remaining.empty();) {
    const Field field = read_field(remaining);
    if (field.number != AssignmentUpdate::kRowsFieldNumber || !is_mesh_row(field.bytes)) out += field.encoded;
  }
  return out;
}

class FilteringStream final : public RpcStream {
 public:
  explicit FilteringStream(std::unique_ptr<RpcStream> inner) : inner_(std::move(inner)) {}
  Task<Result<std::optional<std::string>>> read() override {
    auto message = co_await inner_->read();
    if (message && *message) **message = drop_mesh_rows(**message);
    co_return message;
  }
  Task<Result<>> write(std::string message) override { return inner_->write(std::move(message)); }
  void finish() override { inner_->finish(); }
  void cancel() override { inner_->cancel(); }
  void stop_reading() override { inner_->stop_reading(); }
  Task<void> wait_closed() override { return inner_->wait_closed(); }
  void set_keepalive(Duration silence) override { inner_->set_keepalive(silence); }

 private:
  std::unique_ptr<RpcStream> inner_;
};

}  // namespace

Task<Result<std::unique_ptr<RpcStream>>> FilteringTransport::open(std::string address, std::string method) {
  CO_TRY(auto stream, co_await inner_.open(std::move(address), std::move(method)));
  co_return std::unique_ptr<RpcStream>(new FilteringStream(std::move(stream)));
}

}  // namespace panal::agents
