local identity = {"remote-user", "remote-groups", "x-jeton-token"}

core.register_action("jeton", {"http-req"}, function(txn, requirement)
    local given = txn.http:req_get_headers()["authorization"] or {}
    local credentials = {}
    for _, value in pairs(given) do table.insert(credentials, value) end
    local answer = core.httpclient():get{
        url = "http://jeton/_jeton/auth?" .. requirement,
        dst = "abns@jeton",
        headers = {authorization = credentials},
    }
    txn:set_var("txn.jeton", answer and answer.status or 503)
    for _, name in ipairs(identity) do
        local value = answer and answer.headers and answer.headers[name]
        txn.http:req_set_header(name, value and value[0] or "")
    end
end, 1)
