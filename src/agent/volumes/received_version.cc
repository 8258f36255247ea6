#include "agent/volumes/received_version.h"

#include "agent/volumes/copy_json.h"

namespace panal {

void set_received(VolumeCopy& copy, const std::string& label) {
  if (label.empty())
    copy.received.reset();
  else
    copy.received = decode_json<DataVersion>(label).value_or(DataVersion{});
}

Task<Result<>> recover_received(const VolumeContext& context, CopyPtr copy) {
  const auto label = co_await context.streams.recover(copy->id());
  if (!label) {
    copy->received = DataVersion{};
    co_return fail(wrap("complete an interrupted update", label.error()));
  }
  set_received(*copy, *label);
  co_return Result<>{};
}

Task<Result<>> forget_received(const VolumeContext& context, CopyPtr copy) {
  CO_TRYV(co_await context.streams.detach(copy->id()));
  copy->received.reset();
  co_return Result<>{};
}

}  // namespace panal
