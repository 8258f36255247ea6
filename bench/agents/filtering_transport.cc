#include "filtering_transport.h"

#include "wire.pb.h"

namespace panal::agents {
namespace {

uint64_t take_number(std::string_view& in) {
  uint64_t out = 0;
  for (int shift = 0; !in.empty() && shift < 64; shift += 7) {
    const auto byte = static_cast<uint8_t>(in.front());
    in.remove_prefix(1);
    out |= static_cast<uint64_t>(byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  return out;
}

/// The next field of a message on protobuf's wire.
struct Field {
  uint64_t number;
  std::string_view bytes, whole;  // bytes: of a text or message
};
Field take_field(std::string_view& in) {
  const std::string_view begin = in;
  const uint64_t tag = take_number(in), value = take_number(in);
  std::string_view bytes;
  if ((tag & 7) == 2) {
    bytes = in.substr(0, value);
    in.remove_prefix(bytes.size());
  }
  return {tag >> 3, bytes, begin.substr(0, begin.size() - in.size())};
}

bool is_of_others(std::string_view row) {
  while (!row.empty())
    if (const Field field = take_field(row); field.number == AssignmentRow::kKeyFieldNumber)
      return field.bytes.starts_with("mesh-");
  return false;
}

// Each node hears of each other one: to make objects of all that would take longer than to send it.
std::string without_the_others(const std::string& news) {
  std::string out;
  for (std::string_view left = news; !left.empty();) {
    const Field field = take_field(left);
    if (field.number != AssignmentNews::kRowsFieldNumber || !is_of_others(field.bytes)) out += field.whole;
  }
  return out;
}

class SparingStream final : public RpcStream {
 public:
  explicit SparingStream(std::unique_ptr<RpcStream> real) : real_(std::move(real)) {}
  Task<Result<std::optional<std::string>>> read() override {
    auto message = co_await real_->read();
    if (message && *message) **message = without_the_others(**message);
    co_return message;
  }
  Task<Result<>> write(std::string message) override { return real_->write(std::move(message)); }
  void finish() override { real_->finish(); }
  void cancel() override { real_->cancel(); }
  void stop_reading() override { real_->stop_reading(); }
  Task<void> ended() override { return real_->ended(); }
  void ask_after(Duration silence) override { real_->ask_after(silence); }

 private:
  std::unique_ptr<RpcStream> real_;
};

}  // namespace

Task<Result<std::unique_ptr<RpcStream>>> SparingTransport::open(std::string address, std::string method) {
  CO_TRY(auto stream, co_await real_.open(std::move(address), std::move(method)));
  co_return std::unique_ptr<RpcStream>(new SparingStream(std::move(stream)));
}

}  // namespace panal::agents
