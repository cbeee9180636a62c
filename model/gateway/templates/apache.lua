local socket, ssl = require "socket", require "ssl"

local turn = math.random(1000) -- chooses the node
local open = {} -- this thread's connections, by node

local function names(connection, name)
    local alternatives = connection:getpeercertificate():extensions()["2.5.29.17"] or {}
    for _, found in ipairs(alternatives.dNSName or {}) do
        if found == name or found == name:gsub("^[^.]+", "*") then return true end
    end
end

local function connect(node, ca, name)
    local host, port = node:match("^%[?(.-)%]?:(%d+)$")
    local connection = socket.tcp()
    connection:settimeout(1)
    local ok, why = connection:connect(host, port)
    if ok and ca then
        connection = assert(ssl.wrap(connection, {mode = "client", protocol = "any", verify = "peer", cafile = ca}))
        connection:settimeout(1)
        connection:sni(name)
        ok, why = connection:dohandshake()
        if ok and not names(connection, name) then ok, why = false, "its certificate is not for " .. name end
    end
    if ok then return connection end
    connection:close()
    return nil, why
end

local function ask(connection, request)
    local line = connection:send(request) and connection:receive("*l")
    local status, headers = line and line:match("^HTTP/1.1 (%d+)"), {}
    while status do
        line = connection:receive("*l")
        if not line then return end
        if line == "" then return tonumber(status), headers end
        local name, value = line:match("^([^:]+): ?(.*)")
        name = name:lower()
        headers[name] = headers[name] and headers[name] .. ", " .. value or value
    end
end

local function decide(r, request)
    local env, nodes = r.subprocess_env, {}
    for node in env.JETON_NODES:gmatch("[^,]+") do table.insert(nodes, node) end
    for _ = 0, #nodes do -- one more, because an idle connection may have been closed
        local node = nodes[turn % #nodes + 1]
        local connection, why, status, headers = open[node], nil, nil, nil
        open[node] = nil
        if not connection then connection, why = connect(node, env.JETON_CA, env.JETON_NAME) end
        if connection then
            status, headers = ask(connection, request)
            if status and headers["content-length"] == "0" and not headers.connection then
                open[node] = connection
            else
                connection:close()
            end
        end
        if status == 200 or status == 401 or status == 403 then return status, headers end
        r:warn("Jeton's node " .. node .. " did not decide: " .. (why or status or "no response"))
        turn = turn + 1
    end
    return 503, {}
end

local function set_of(names)
    local set = {}
    for name in names:gmatch("%S+") do set[name] = true end
    return set
end

local replaces_path = set_of "{{join " " .PathHeaders | lower}}"
local replaces_method = set_of "{{join " " .MethodHeaders | lower}}"
local describes_connection = set_of "{{join " " .ForwardingHeaders | lower}}"

-- Returns the request's headers that are in the set. Many services read every character but a
-- letter or a digit in a name as a hyphen.
local function among(set, r)
    local found = {}
    for name, value in pairs(r:headers_in_table()) do
        if set[name:lower():gsub("%W", "-")] then found[name] = value end
    end
    return found
end

local function remove(set, r)
    for name in pairs(among(set, r)) do r.headers_in[name] = nil end
end

local function nonempty(value) return value ~= "" and value or nil end

-- Tells the service how the caller is connected, and returns addresses that end with the caller's.
local function describe_connection(r)
    local env, given = r.subprocess_env, r.headers_in
    if not env.JETON_SCHEME then return r.useragent_ip end -- an earlier release wrote this configuration
    local addresses, host, scheme = nonempty(given["X-Forwarded-For"]), nonempty(given["X-Forwarded-Host"]), given["X-Forwarded-Proto"]
    remove(describes_connection, r)
    given["X-Forwarded-Proto"] = env.JETON_SCHEME
    if not env.JETON_PROXY then return r.useragent_ip end -- mod_proxy adds the address and the host
    given["X-Forwarded-For"] = (addresses and addresses .. ", " or "") .. r.useragent_ip
    given["X-Forwarded-Host"] = host or given.Host
    if scheme == "http" or scheme == "https" then given["X-Forwarded-Proto"] = scheme end
    return addresses or r.useragent_ip
end

function check(r)
    local env, given = r.subprocess_env, r.headers_in
    if r.method == "CONNECT" then return 405 end -- a tunnel would carry unchecked requests
    if env.JETON_REFUSE then return tonumber(env.JETON_REFUSE) end
    if not env.JETON_REQUIRE then return 404 end
    local bearer, key = "", ""
    if env.JETON_BEARER or env.JETON_SERVICES or not env.JETON_HEADER then bearer, given.Authorization = given.Authorization or "", nil end
    if env.JETON_HEADER then key, given[env.JETON_HEADER] = given[env.JETON_HEADER] or "", nil end
    if bearer == "" and env.JETON_HEADER and not env.JETON_SERVICES then bearer = "Bearer " .. key end
    -- A service must not receive an Authorization that repeats the token, or has an access token.
    for word in (given.Authorization or ""):gmatch("[^%s,]+") do
        if word == key or #word == 56 and word:find("^AQE") then given.Authorization = nil end
    end
    for name in pairs(r:headers_in_table()) do
        if name:lower():match("^remote%W") or name:lower():match("^x%Wjeton%W") then given[name] = nil end
    end
    -- A client must not remove the gateway's headers by naming them in Connection.
    local hop = (given.Connection or ""):lower()
    if hop:match("remote") or hop:match("jeton") or hop:match("forwarded") then given.Connection = "close" end
    if (given.Upgrade or ""):lower() ~= "websocket" then given.Upgrade = nil end -- h2c, for example, is a tunnel too
    local addresses, overrides = describe_connection(r), among(replaces_method, r)
    if env.JETON_PUBLIC or env.JETON_PATH_CHOOSES then remove(replaces_path, r) end
    if env.JETON_PUBLIC or env.JETON_PREFLIGHT and not next(overrides) then return apache2.DECLINED end

    local request = {
        "GET /_jeton/auth/ HTTP/1.1",
        "Host: jeton",
        "Authorization: " .. bearer,
        "X-Jeton-Require: " .. env.JETON_REQUIRE,
        "X-Forwarded-For: " .. addresses,
        "X-Forwarded-Host: " .. (given.Host or ""),
        "X-Forwarded-Method: " .. r.method,
        "X-Forwarded-Uri: " .. r.unparsed_uri:gsub("^https?://[%w.:%[%]-]+/", "/"),
    }
    local key_at_node = env.JETON_BEARER and "X-Api-Key" or env.JETON_HEADER -- a record's token_header keeps its name
    if env.JETON_SERVICES then
        table.insert(request, key_at_node .. ": " .. key)
        for _, name in ipairs {"Origin", "Access-Control-Request-Method"} do
            if given[name] then table.insert(request, name .. ": " .. given[name]) end
        end
        for name, value in pairs(overrides) do table.insert(request, name .. ": " .. value) end
    end
    local status, headers = decide(r, table.concat(request, "\r\n") .. "\r\n\r\n")
    if status ~= 200 then
        r.err_headers_out["WWW-Authenticate"] = headers["www-authenticate"]
        r.err_headers_out["X-Request-Id"] = headers["x-request-id"]
        return status
    end
    for _, name in ipairs {"Remote-User", "Remote-Groups", "X-Jeton-Token", "X-Jeton-Trust", "X-Jeton-Subject"} do
        given[name] = headers[name:lower()]
    end
    if env.JETON_SERVICES then
        given.Authorization = nonempty(headers.authorization)
        given[env.JETON_HEADER] = nonempty(headers[key_at_node:lower()])
        if headers["x-jeton-any-path"] ~= "true" then remove(replaces_path, r) end
        if given["Remote-User"] == "" then given["Remote-User"], given["Remote-Groups"], given["X-Jeton-Token"] = nil, nil, nil end
    end
    return apache2.DECLINED -- other access rules still apply
end
