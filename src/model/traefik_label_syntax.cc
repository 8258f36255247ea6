#include "model/traefik_label_syntax.h"

#include <algorithm>
#include <array>

#include "base/terminal_text.h"
#include "base/text.h"
#include "base/time.h"

namespace panal {

namespace {

// A list may have items below its key, and kAny anything.
enum class LabelType { kSection, kText, kBool, kInt, kDuration, kList, kAny };

// The labels of Traefik 3.7, which include those of 2.11, as a prefix and its "KEY[:TYPE]" entries. "*"
// stands for a name or an index.
constexpr std::pair<const char*, const char*> kTraefikLabelKeys[] = {
    {"", "enable:bool docker.lbswarm:bool"},
    {"http.middlewares.*.", "compress contenttype"},
    {"http.middlewares.*.addprefix.", "prefix"},
    {"http.middlewares.*.basicauth.", "users:list usersfile realm removeheader:bool headerfield"},
    {"http.middlewares.*.buffering.",
     "maxrequestbodybytes:int memrequestbodybytes:int maxresponsebodybytes:int memresponsebodybytes:int "
     "retryexpression"},
    {"http.middlewares.*.chain.", "middlewares:list"},
    {"http.middlewares.*.circuitbreaker.",
     "expression checkperiod:duration fallbackduration:duration recoveryduration:duration responsecode:int"},
    {"http.middlewares.*.compress.",
     "excludedcontenttypes:list includedcontenttypes:list minresponsebodybytes:int encodings:list "
     "defaultencoding"},
    {"http.middlewares.*.contenttype.", "autodetect:bool"},
    {"http.middlewares.*.digestauth.", "users:list usersfile removeheader:bool realm headerfield"},
    {"http.middlewares.*.encodedcharacters.",
     "allowencodedslash:bool allowencodedbackslash:bool allowencodednullcharacter:bool "
     "allowencodedsemicolon:bool allowencodedpercent:bool allowencodedquestionmark:bool "
     "allowencodedhash:bool"},
    {"http.middlewares.*.errors.", "status:list statusrewrites.*:int service query errorrequestheaders:list"},
    {"http.middlewares.*.forwardauth.",
     "address tls.ca tls.cert tls.key tls.insecureskipverify:bool tls.caoptional:bool "
     "trustforwardheader:bool authresponseheaders:list authresponseheadersregex authrequestheaders:list "
     "maxresponsebodysize:int addauthcookiestoresponse:list headerfield forwardbody:bool maxbodysize:int "
     "preservelocationheader:bool preserverequestmethod:bool authsigninurl"},
    {"http.middlewares.*.grpcweb.", "alloworigins:list"},
    {"http.middlewares.*.headers.",
     "customrequestheaders.*:any customresponseheaders.*:any accesscontrolallowcredentials:bool "
     "accesscontrolallowheaders:list accesscontrolallowmethods:list accesscontrolalloworiginlist:list "
     "accesscontrolalloworiginlistregex:list accesscontrolexposeheaders:list accesscontrolmaxage:int "
     "addvaryheader:bool allowedhosts:list hostsproxyheaders:list sslproxyheaders.*:any stsseconds:int "
     "stsincludesubdomains:bool stspreload:bool forcestsheader:bool framedeny:bool customframeoptionsvalue "
     "contenttypenosniff:bool browserxssfilter:bool custombrowserxssvalue contentsecuritypolicy "
     "contentsecuritypolicyreportonly publickey referrerpolicy permissionspolicy isdevelopment:bool "
     "featurepolicy sslredirect:bool ssltemporaryredirect:bool sslhost sslforcehost:bool"},
    {"http.middlewares.*.inflightreq.", "amount:int"},
    {"http.middlewares.*.inflightreq.sourcecriterion.",
     "ipstrategy.depth:int ipstrategy.excludedips:list ipstrategy.ipv6subnet:int requestheadername "
     "requesthost:bool"},
    {"http.middlewares.*.ipallowlist.",
     "sourcerange:list ipstrategy ipstrategy.depth:int ipstrategy.excludedips:list ipstrategy.ipv6subnet:int "
     "rejectstatuscode:int"},
    {"http.middlewares.*.ipwhitelist.",
     "sourcerange:list ipstrategy ipstrategy.depth:int ipstrategy.excludedips:list "
     "ipstrategy.ipv6subnet:int"},
    {"http.middlewares.*.passtlsclientcert.", "pem:bool"},
    {"http.middlewares.*.passtlsclientcert.info.",
     "notafter:bool notbefore:bool sans:bool serialnumber:bool"},
    {"http.middlewares.*.passtlsclientcert.info.issuer.",
     "country:bool province:bool locality:bool organization:bool commonname:bool serialnumber:bool "
     "domaincomponent:bool"},
    {"http.middlewares.*.passtlsclientcert.info.subject.",
     "country:bool province:bool locality:bool organization:bool organizationalunit:bool commonname:bool "
     "serialnumber:bool domaincomponent:bool"},
    {"http.middlewares.*.plugin.", "*:any"},
    {"http.middlewares.*.ratelimit.", "average:int period:duration burst:int"},
    {"http.middlewares.*.ratelimit.redis.",
     "endpoints:list tls.ca tls.cert tls.key tls.insecureskipverify:bool username password db:int "
     "poolsize:int minidleconns:int maxactiveconns:int readtimeout:duration writetimeout:duration "
     "dialtimeout:duration"},
    {"http.middlewares.*.ratelimit.sourcecriterion.",
     "ipstrategy.depth:int ipstrategy.excludedips:list ipstrategy.ipv6subnet:int requestheadername "
     "requesthost:bool"},
    {"http.middlewares.*.redirectregex.", "regex replacement permanent:bool"},
    {"http.middlewares.*.redirectscheme.", "scheme port permanent:bool"},
    {"http.middlewares.*.replacepath.", "path"},
    {"http.middlewares.*.replacepathregex.", "regex replacement"},
    {"http.middlewares.*.retry.",
     "attempts:int timeout:duration initialinterval:duration maxrequestbodybytes:int status:list "
     "disableretryonnetworkerror:bool retrynonidempotentmethod:bool"},
    {"http.middlewares.*.stripprefix.", "prefixes:list forceslash:bool"},
    {"http.middlewares.*.stripprefixregex.", "regex:list"},
    {"http.routers.*.",
     "entrypoints:list middlewares:list service rule rulesyntax priority:int tls tls.options "
     "tls.certresolver tls.domains.*.main tls.domains.*.sans:list observability.accesslogs:bool "
     "observability.metrics:bool observability.tracing:bool observability.traceverbosity"},
    // Traefik checks the keys of a transport, although only files can define one.
    {"http.serverstransports.*.",
     "servername insecureskipverify rootcas:list maxidleconnsperhost disablehttp2 peercerturi"},
    {"http.serverstransports.*.forwardingtimeouts.",
     "dialtimeout responseheadertimeout idleconntimeout readidletimeout pingtimeout"},
    {"http.services.*.", "middlewares:list"},
    {"http.services.*.loadbalancer.",
     "sticky server.url server.weight:int server.preservepath:bool server.scheme server.port strategy "
     "passivehealthcheck.failurewindow:duration passivehealthcheck.maxfailedattempts:int passhostheader:bool "
     "responseforwarding.flushinterval:duration serverstransport"},
    {"http.services.*.loadbalancer.healthcheck.",
     "scheme mode path method status:int port:int interval:duration unhealthyinterval:duration "
     "timeout:duration hostname followredirects:bool headers.*:any"},
    {"http.services.*.loadbalancer.sticky.",
     "cookie cookie.name cookie.secure:bool cookie.httponly:bool cookie.samesite cookie.maxage:int "
     "cookie.path cookie.domain"},
    {"tcp.middlewares.*.",
     "inflightconn.amount:int ipwhitelist.sourcerange:list ipallowlist.sourcerange:list"},
    {"tcp.routers.*.",
     "entrypoints:list middlewares:list service rule rulesyntax priority:int tls tls.passthrough:bool "
     "tls.options tls.certresolver tls.domains.*.main tls.domains.*.sans:list"},
    {"tcp.serverstransports.*.",
     "dialkeepalive dialtimeout terminationdelay proxyprotocol.version tls tls.servername "
     "tls.insecureskipverify tls.rootcas:list tls.peercerturi"},
    {"tcp.services.*.loadbalancer.",
     "server.port server.tls:bool serverstransport proxyprotocol proxyprotocol.version:int "
     "terminationdelay:int healthcheck"},
    {"tcp.services.*.loadbalancer.healthcheck.",
     "port:int send expect interval:duration unhealthyinterval:duration timeout:duration"},
    {"udp.routers.*.", "entrypoints:list service"},
    {"udp.services.*.", "loadbalancer.server.port"},
};

// Has each key and each section around it, with a leading dot.
std::map<std::string, LabelType> index_label_types() {
  const std::map<std::string, LabelType> by_name = {{"bool", LabelType::kBool},
                                                    {"int", LabelType::kInt},
                                                    {"duration", LabelType::kDuration},
                                                    {"list", LabelType::kList},
                                                    {"any", LabelType::kAny}};
  std::map<std::string, LabelType> types;
  for (const auto& [prefix, entries] : kTraefikLabelKeys)
    for (const std::string& entry : split(entries, ' ')) {
      const std::vector<std::string> key_and_type = split(entry, ':');
      std::string path;
      // Traefik ignores the value of a key that ends with a name.
      for (const std::string& part : split(prefix + key_and_type[0], '.'))
        types.emplace(path.append(".").append(part), part == "*" ? LabelType::kText : LabelType::kSection);
      types[path] = key_and_type.size() == 1 ? LabelType::kText : by_name.at(key_and_type[1]);
      if (types[path] == LabelType::kList) types[path + ".*"] = LabelType::kText;
    }
  return types;
}

std::optional<LabelType> find_label_type(std::string key) {
  static const std::map<std::string, LabelType> kTypes = index_label_types();
  std::ranges::replace(key, '[', '.');
  std::string path;
  for (const std::string& part : split(key, '.')) {
    path += '.';
    path += kTypes.contains(path + part) ? part : "*";
    if (part.empty() || !kTypes.contains(path)) return std::nullopt;
    if (kTypes.at(path) == LabelType::kAny) break;
  }
  return kTypes.at(path);
}

// The keys of `all` are lowercase and lack "traefik.". Returns null for a valid label.
const char* find_label_fault(const TraefikOptions& all, const std::string& key, const std::string& value) {
  const std::optional<LabelType> type = find_label_type(key);
  if (!type) return "is unknown";
  const bool is_number = parse_int(value.substr(value.starts_with('+') ? 1 : 0)).has_value();
  if (type == LabelType::kBool && !parse_bool(value)) return "is not true or false";
  if (type == LabelType::kInt && !is_number) return "is not a number";
  if (type == LabelType::kDuration && !is_number && !parse_duration(value)) return "is not a duration";
  if (type == LabelType::kSection && traefik_options_below(all, key + ".").empty()) return "lacks an option";
  if (!key.ends_with(".loadbalancer.server.url") || value.empty()) return nullptr;
  TraefikOptions server = traefik_options_below(all, key.substr(0, key.rfind('.') + 1));
  return server["port"].empty() && server["scheme"].empty() ? nullptr : "conflicts with a port or scheme";
}

}  // namespace

Result<> check_traefik_label_syntax(const std::map<std::string, std::string>& labels) {
  constexpr std::string_view kRoot = "traefik.";
  // Traefik also decodes a key that only starts like these, such as "traefik.enabled".
  constexpr std::array kDecoded = {"traefik.http", "traefik.tcp", "traefik.udp", "traefik.enable",
                                   "traefik.docker.lbswarm"};
  constexpr size_t kMaxQuotedBytes = 200;
  const auto rejected = [](std::string_view label, const char* fault) {
    return fail(Code::kInvalid, "Traefik ignores all of its labels, because \"" +
                                    escape_control_characters(to_utf8(label.substr(0, kMaxQuotedBytes))) +
                                    "\" " + fault + ": correct or remove that label");
  };
  TraefikOptions decoded;
  for (const auto& [label, value] : labels) {
    const std::string key = lower(label);
    if (std::ranges::none_of(kDecoded, [&key](const char* start) { return key.starts_with(start); }))
      continue;
    if (!label.starts_with(kRoot)) return rejected(label, "does not start with traefik in lowercase");
    decoded[key.substr(kRoot.size())] = value;
  }
  for (const auto& [key, value] : decoded)
    if (const char* fault = find_label_fault(decoded, key, value))
      return rejected(std::string(kRoot) + key, fault);
  return {};
}

}  // namespace panal
