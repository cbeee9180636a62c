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

function check(r)
    local env, given = r.subprocess_env, r.headers_in
    if r.method == "CONNECT" then return 405 end -- a tunnel would carry unchecked requests
    if env.JETON_REFUSE then return tonumber(env.JETON_REFUSE) end
    if not env.JETON_REQUIRE then return 404 end
    local bearer, key = "", ""
    if env.JETON_BEARER or not env.JETON_HEADER then bearer, given.Authorization = given.Authorization or "", nil end
    if env.JETON_HEADER then key, given[env.JETON_HEADER] = given[env.JETON_HEADER] or "", nil end
    if bearer == "" and env.JETON_HEADER and not env.JETON_SERVICES then bearer = "Bearer " .. key end
    for name in pairs(r:headers_in_table()) do
        if name:lower():match("^remote%W") or name:lower():match("^x%Wjeton%W") then given[name] = nil end
    end
    -- A client must not remove the identity by naming it in Connection.
    local hop = (given.Connection or ""):lower()
    if hop:match("remote") or hop:match("jeton") then given.Connection = "close" end
    if (given.Upgrade or ""):lower():match("h2") then given.Upgrade = nil end -- also a tunnel
    if env.JETON_PUBLIC then return apache2.DECLINED end

    local status, headers = decide(r, table.concat({
        "GET /_jeton/auth/ HTTP/1.1",
        "Host: jeton",
        "Authorization: " .. bearer,
        "X-Api-Key: " .. (env.JETON_SERVICES and key or ""),
        "X-Jeton-Require: " .. env.JETON_REQUIRE,
        "X-Forwarded-For: " .. r.useragent_ip,
        "X-Forwarded-Host: " .. (given.Host or ""),
        "X-Forwarded-Method: " .. r.method,
        "X-Forwarded-Uri: " .. r.unparsed_uri:gsub("^https?://[%w.:%[%]-]+/", "/"),
        "\r\n",
    }, "\r\n"))
    if status ~= 200 then
        r.err_headers_out["WWW-Authenticate"] = headers["www-authenticate"]
        return status
    end
    for _, name in ipairs {"Remote-User", "Remote-Groups", "X-Jeton-Token", "X-Jeton-Trust", "X-Jeton-Subject"} do
        given[name] = headers[name:lower()]
    end
    if env.JETON_SERVICES then
        for name, from in pairs {Authorization = "authorization", [env.JETON_HEADER] = "x-api-key"} do
            if headers[from] ~= "" then given[name] = headers[from] end
        end
        if given["Remote-User"] == "" then given["Remote-User"], given["Remote-Groups"], given["X-Jeton-Token"] = nil, nil, nil end
    end
    return apache2.DECLINED -- other access rules still apply
end
