#include "model/device_labels.h"

#include <doctest/doctest.h>

#include "model/device_offer.h"

namespace panal {

// Returns the label's canonical value, or "invalid".
static std::string canonical_label(const char* label, const std::string& value) {
  const auto devices = parse_device_labels({{label, value}});
  if (!devices) return "invalid";
  auto labels = format_device_labels(*devices);
  CHECK(parse_device_labels(labels).value() == *devices);
  return labels[label];
}

TEST_CASE("device labels: paths and CDI names have one canonical form") {
  CHECK(canonical_label(kDevicesLabel, "a.com/x=1, /dev/b:wr  /dev/x/../a:/dev/a:rwm a.com/x=1") ==
        "/dev/a /dev/b:rw a.com/x=1");
  CHECK(canonical_label(kDevicesLabel, "/dev/a:/dev/stick /dev/b:/dev/stick:r") == "/dev/b:/dev/stick:r");
  CHECK(canonical_label(kDevicesLabel, "/dev/serial/by-path/pci-0:1.0:/dev/stick") ==
        "/dev/serial/by-path/pci-0:1.0:/dev/stick");
  for (const char* value :
       {"ttyUSB0", "/", "/dev/a:b", "/dev/a:/dev/b:rx", "/dev/a:", "/dev/tty*", "/dev/\x1b"})
    CHECK(canonical_label(kDevicesLabel, value) == "invalid");
}

TEST_CASE("device labels: GPUs are requested as with docker run --gpus") {
  CHECK(canonical_label(kGpusLabel, "all,capabilities=utility,compute") == "all");
  CHECK(canonical_label(kGpusLabel, "count=2 capabilities=gpu,nvidia") == "2 driver=nvidia");
  CHECK(canonical_label(kGpusLabel, "\"device=1,0\",driver=amd; driver=nvidia") ==
        "device=0,1 driver=amd; 1 driver=nvidia");
  CHECK(canonical_label(kGpusLabel, "0").empty());
  CHECK(parse_device_labels({{kGpusLabel, "driver=cdi device=a.com/x=1"}})->cdi_names.at(0) == "a.com/x=1");
  for (const char* value :
       {"many", "1,2", "1 device=0", "options=a", "capabilities=tpu", "driver=cdi", "2000"})
    CHECK(canonical_label(kGpusLabel, value) == "invalid");
}

TEST_CASE("device patterns match by path component") {
  CHECK(matches_device_pattern("/dev/ttyUSB*", "/dev/ttyUSB12"));
  CHECK(matches_device_pattern("/dev/dri", "/dev/dri/card0"));
  CHECK(!matches_device_pattern("/dev/dri", "/dev/drive"));
  CHECK(!matches_device_pattern("/dev/*0", "/dev/dri/card0"));
  CHECK(!matches_device_pattern("/dev/dri/card0", "/dev/dri"));
  CHECK(gpu_id("nvidia.com/gpu=0", "nvidia") == "0");
  CHECK(gpu_id("nvidia.com/gpu=0", "amd").empty());
}

}  // namespace panal
