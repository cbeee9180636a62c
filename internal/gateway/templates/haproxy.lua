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

core.register_action("jeton", {"http-req"}, function(txn, proxy)
    local request = txn:get_var("txn.jeton_request")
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
            txn:set_var("txn.jeton_key", headers["x-api-key"] or "")
            txn:set_var("txn.jeton_challenge", headers["www-authenticate"] or "")
            return txn:set_var("txn.jeton", status)
        end
    until not reused
end, 1)
