// Fuzzes the API's JSON bodies and the store's commands and snapshots. Accepted input must round-trip. The
// first byte selects the type.
#include "fuzz.h"
#include "model/cluster_json.h"
#include "store/store.h"

using namespace panal;

namespace {

template <class T>
void check_round_trip(std::string_view text) {
  const auto value = decode_json<T>(text);
  if (!value) {
    MUST(!value.error().message.empty());
    return;
  }
  const std::string encoded = encode_json(*value);
  const auto reparsed = decode_json<T>(encoded);
  MUST(reparsed.has_value());
  MUST(encode_json(*reparsed) == encoded);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  const auto text = as_text(data + 1, size - 1);
  switch (data[0] % 8) {
    case 0:
      check_round_trip<ContainerConfig>(text);
      break;
    case 1:
      check_round_trip<HostConfig>(text);
      break;
    case 2:
      check_round_trip<ServiceSpec>(text);
      break;
    case 3:
      check_round_trip<NodeSpec>(text);
      break;
    case 4:
      check_round_trip<Endpoint>(text);
      break;
    case 5:
      check_round_trip<ClusterTask>(text);
      break;
    case 6:
      if (const auto command = decode_command(std::string(text))) {
        const auto decoded = decode_command(encode(*command));
        MUST(decoded.has_value());
        MUST(encode(*decoded) == encode(*command));
        Store store;
        (void)store.apply(1, *command);
        Store restored;
        MUST(restored.restore(store.snapshot()).has_value());
        MUST(restored.hash() == store.hash());
      }
      break;
    default: {
      Store store;
      if (store.restore(std::string(text))) {
        Store restored;
        MUST(restored.restore(store.snapshot()).has_value());
        MUST(restored.hash() == store.hash());
      }
    }
  }
  return 0;
}
