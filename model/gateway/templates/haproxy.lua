if jeton_loaded then return end -- each configuration loads this script
jeton_loaded = true

local pools = {} -- idle connections, by the proxy that chooses a node

local function ask(socket, request)
    local line = socket:send(request) and socket:receive("*l")
    local status, headers = line and line:match("^HTTP/1.1 (%d+)"), {}
    while status do
        line = socket:receive("*l")
        if not line then return end
        if line == "" then return status, headers end
        local name, value = line:match("^([^:]+): ?(.*)")
        headers[name] = headers[name] and headers[name] .. ", " .. value or value
    end
end

local is_override = { {{- range .MethodHeaders}}["{{lower .}}"] = true, {{end -}} }

-- Adds the headers that replace the method to a request for a node, in the caller's spelling.
local function with_overrides(request, txn)
    local lines = {request:sub(1, -3)}
    for name, values in pairs(txn.http:req_get_headers()) do
        if is_override[name:gsub("%W", "-")] then
            for _, value in pairs(values) do table.insert(lines, name .. ": " .. value .. "\r\n") end
        end
    end
    return table.concat(lines) .. "\r\n"
end

core.register_action("jeton", {"http-req"}, function(txn, proxy)
    local request = txn:get_var("txn.jeton_request")
    if txn:get_var("txn.jeton_override") then request = with_overrides(request, txn) end
    local idle = pools[proxy] or {}
    pools[proxy] = idle
    repeat -- an idle connection may have been closed
        local reused = table.remove(idle)
        local socket = reused or core.tcp()
        if not reused then
            socket:settimeout(10)
            if not socket:connect(proxy) then return end
        end
        local status, headers = ask(socket, request)
        if status and headers["content-length"] == "0" and not headers.connection then
            table.insert(idle, socket)
        else
            socket:close()
        end
        if status then
            txn:set_var("txn.jeton_user", headers["remote-user"] or "")
            txn:set_var("txn.jeton_groups", headers["remote-groups"] or "")
            txn:set_var("txn.jeton_token", headers["x-jeton-token"] or "")
            txn:set_var("txn.jeton_trust", headers["x-jeton-trust"] or "")
            txn:set_var("txn.jeton_subject", headers["x-jeton-subject"] or "")
            txn:set_var("txn.jeton_authorization", headers["authorization"] or "")
            txn:set_var("txn.jeton_key", headers[txn:get_var("txn.jeton_token_header") or "x-api-key"] or "")
            txn:set_var("txn.jeton_any_path", headers["x-jeton-any-path"] or "")
            txn:set_var("txn.jeton_challenge", headers["www-authenticate"] or "")
            if status ~= "200" then txn:set_var("txn.jeton_id", headers["x-request-id"] or "") end
            return txn:set_var("txn.jeton", status)
        end
    until not reused
end, 1)
