// Constructs the node's HTTP ingress. It creates no file and starts no process before the first route.
#pragma once
#include "agent/executor.h"
#include "agent/http_ingress/node_ingress.h"
#include "agent/task_secrets.h"
#include "sys/network/linux_proxy_host.h"

namespace panal {

struct HttpIngressServices {
  // `secrets_dir` is on a memory-backed file system.
  HttpIngressServices(AsioLoop& loop, Database& db, ContainerRules& rules, Containers& containers,
                      Networks& networks, Executor& executor, const std::string& secrets_dir)
      : host(loop, rules),
        certificates(db),
        node({loop, containers, networks, host, certificates, secrets_dir + "/" + kProxyDirectory}) {
    executor.ingress = &node;
  }

  LinuxProxyHost host;
  LocalCertificateStore certificates;
  NodeIngress node;
};

}  // namespace panal
