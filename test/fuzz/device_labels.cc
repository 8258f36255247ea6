// Fuzzes the device labels of services. Each line of the input is the value of one label.
#include "model/device_labels.h"
#include "base/text.h"
#include "fuzz.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::vector<std::string> lines = split(as_text(data, size), '\n');
  std::map<std::string, std::string> labels;
  for (size_t i = 0; i < lines.size() && i < std::size(kDeviceLabels); ++i)
    labels[kDeviceLabels[i]] = lines[i];
  const auto devices = parse_device_labels(labels);
  if (!devices) {
    MUST(!devices.error().message.empty());
    return 0;
  }
  for (const Device& device : devices->paths)
    MUST(device.path_on_host.starts_with('/') && !(device.path_on_host + "/").contains("/../"));
  for (const GpuRequest& request : devices->gpus) MUST((request.count == 0) != request.ids.empty());
  (void)format_device_labels(*devices);
  return 0;
}
