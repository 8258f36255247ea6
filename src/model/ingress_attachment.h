// Marks the attachment tasks that reserve the addresses of ingress proxies on overlay networks.
#pragma once
#include "model/cluster.h"

namespace panal {

// A container label of the task. Other attachments have no labels.
constexpr const char* kProxyAttachmentLabel = "panal.ingress-proxy";

inline bool is_proxy_attachment(const ClusterTask& task) {
  return is_attachment(task) && task.spec.container.labels.contains(kProxyAttachmentLabel);
}

}  // namespace panal
