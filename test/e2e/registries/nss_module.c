// An NSS module that resolves every host name to ADDRESS. It stands in for mdns and myhostname.
#include <arpa/inet.h>
#include <netdb.h>
#include <nss.h>

enum nss_status _nss_fixed_gethostbyname4_r(const char* name, struct gaih_addrtuple** result, char* buffer,
                                            size_t size, int* error, int* host_error, int32_t* ttl) {
  static struct gaih_addrtuple tuple;
  tuple = (struct gaih_addrtuple){.name = (char*)name, .family = AF_INET, .addr = {inet_addr(ADDRESS)}};
  *result = &tuple;
  return NSS_STATUS_SUCCESS;
}
