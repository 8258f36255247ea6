#include "swarm/http_ingress/haproxy_lua.h"

namespace panal {

const std::string_view kAuthFrontend = R"(
frontend auth
  bind abns@auth
  http-request set-var(txn.route) req.fhdr(x-panal-backend)
  http-request del-header x-panal-backend
  use_backend %[var(txn.route)]
)";

const std::string_view kIngressLua = R"lua(
local MAX_PASSWORD_BYTES = 512
local MAX_RESPONSE_BYTES = 262144
local MAX_REPLY_BYTES = 38000  -- A reply must fit in one buffer.
local AUTH_TIMEOUT_SECONDS = 30

-- Apache's variant of MD5-crypt.
local function apr1(txn, password, salt)
  local function md5(data) return txn.c:digest(data, "md5") end
  local alternate = md5(password .. salt .. password)
  local data = password .. "$apr1$" .. salt .. alternate:rep(#password // 16 + 1):sub(1, #password)
  local length = #password
  while length > 0 do
    data = data .. (length % 2 == 1 and "\0" or password:sub(1, 1))
    length = length // 2
  end
  local sum = md5(data)
  for round = 0, 999 do
    local odd = round % 2 == 1
    sum = md5((odd and password or sum) .. (round % 3 > 0 and salt or "") .. (round % 7 > 0 and password or "") ..
              (odd and sum or password))
  end

  local digits, text = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz", ""
  for _, group in ipairs({{1, 7, 13}, {2, 8, 14}, {3, 9, 15}, {4, 10, 16}, {5, 11, 6}, {12}}) do
    local value = 0
    for _, index in ipairs(group) do value = value * 256 + sum:byte(index) end
    for _ = 0, #group do
      text = text .. digits:sub(value % 64 + 1, value % 64 + 1)
      value = value // 64
    end
  end
  return "$apr1$" .. salt .. "$" .. text
end

core.register_action("check_password", {"http-req"}, function(txn, hash)
  local password = txn.f:http_auth_pass()
  if not password or #password > MAX_PASSWORD_BYTES then return end
  local salt = hash:match("^%$apr1%$([^$]*)%$")
  local computed = salt and apr1(txn, password, salt) or "{SHA}" .. txn.c:base64(txn.c:digest(password, "sha1"))
  if computed == hash then txn:set_var("txn.password", "right") end
end, 1)

local HOP_HEADERS = ",connection,content-length,expect,keep-alive,te,trailer,transfer-encoding,upgrade,"
local OWN_HEADERS = ",host,x-forwarded-host,x-forwarded-method,x-forwarded-uri,x-panal-backend,"

local function has(list, name) return list:find("," .. name .. ",", 1, true) end

-- Many applications read an underscore in a header's name as a dash.
local function is_copied(list, name)
  name = name:gsub("_", "-")
  for entry in list:gsub("_", "-"):gmatch("[^,]+") do
    if entry == name or (entry:sub(-1) == "*" and name:sub(1, #entry - 1) == entry:sub(1, -2)) then return true end
  end
  return false
end

local function auth_request(txn, backend, method, authority, target, sent)
  local lines = {
    (method == "-" and txn.f:method() or method) .. " " .. target .. " HTTP/1.1", "host: " .. authority,
    "connection: close", "x-panal-backend: " .. backend, "x-forwarded-method: " .. txn.f:method(),
    "x-forwarded-host: " .. txn.f:req_fhdr("host"), "x-forwarded-uri: " .. txn.f:pathq()}
  for name, values in pairs(txn.http:req_get_headers()) do
    local is_sent = sent == "-" or has("," .. sent .. ",", name) or name:sub(1, 12) == "x-forwarded-"
    if is_sent and not has(HOP_HEADERS, name) and not has(OWN_HEADERS, name) then
      for index = 0, #values do lines[#lines + 1] = name .. ": " .. values[index] end
    end
  end
  return table.concat(lines, "\r\n") .. "\r\n\r\n"
end

local function decode_chunks(body)
  local chunks, position = {}, 1
  while true do
    local size, start = body:match("^(%x+)[^\n]*\n()", position)
    size = size and tonumber(size, 16)
    if not size or size <= 0 then return table.concat(chunks) end
    chunks[#chunks + 1] = body:sub(start, start + size - 1)
    position = start + size + 2
  end
end

-- Returns the status, the headers as pairs and the body, or nil.
local function exchange(request)
  local socket = core.tcp()
  socket:settimeout(AUTH_TIMEOUT_SECONDS)
  local response = socket:connect("abns@auth") and socket:send(request) and socket:receive(MAX_RESPONSE_BYTES)
  socket:close()
  local head_end = response and response:find("\r\n\r\n", 1, true)
  local status = head_end and tonumber(response:match("^HTTP/1%.%d ([2-5]%d%d)"))
  if not status then return nil end
  local headers, body = {}, response:sub(head_end + 4)
  for name, value in response:sub(1, head_end):gmatch("\n([^:\r]+): *([^\r]*)") do
    name = name:lower()
    if name == "transfer-encoding" then body = decode_chunks(body) end
    if not has(HOP_HEADERS, name) then headers[#headers + 1] = {name, value} end
  end
  return status, headers, head_end + #body <= MAX_REPLY_BYTES and body or ""
end

core.register_action("forward_auth", {"http-req"}, function(txn, backend, method, authority, target, sent, copied, sign_in)
  local status, headers, body = exchange(auth_request(txn, backend, method, authority, target, sent))
  if not status then return end
  if status == 401 and sign_in ~= "-" then status, headers, body = 302, {{"location", sign_in}}, "" end
  if status >= 300 then
    local reply = txn:reply({status = status, body = body})
    for _, header in ipairs(headers) do reply:add_header(header[1], header[2]) end
    return txn:done(reply)
  end

  for name in pairs(txn.http:req_get_headers()) do
    if is_copied(copied, name) then txn.http:req_del_header(name) end
  end
  for _, header in ipairs(headers) do
    if is_copied(copied, header[1]) then txn.http:req_add_header(header[1], header[2]) end
  end
  txn:set_var("txn.authorized", 1)
end, 7)

-- A weak tag never satisfies If-Match, so a WebDAV client could not save a file that it has received compressed.
local KeepEtag = {id = "keep_etag", flags = filter.FLT_CFG_FL_HTX}
KeepEtag.__index = KeepEtag
function KeepEtag:new() return setmetatable({}, KeepEtag) end
function KeepEtag:http_headers(txn, message)
  local tag = message:is_resp() and txn:get_var("res.etag")
  if tag then message:set_header("etag", tag) end
end
core.register_filter("keep_etag", KeepEtag, function(class) return class end)
)lua";

}  // namespace panal
