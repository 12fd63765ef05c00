-- Kept by quorum.kubeadm.
-- Closes the connections to a failed API server, but only if their clients have a better one to go to. HAProxy's own
-- `on-marked-down shutdown-sessions` would also close them when every server is merely slow.
-- Also keeps drained and unresponsive servers out of the backend kube_api_fallback.

local CHECK_SECONDS = 1
-- The servers are checked at different times. If all become slow, each has failed a check this long after the first
-- is marked down. If all recover, each has passed a check this long after the first is marked up.
local ONSET_SECONDS = 1.2 * (CHECK_SECONDS - 1)
local RECOVERY_SECONDS = 1.2 * CHECK_SECONDS + 2
local POLL_MILLISECONDS = 100
-- How far a check got: the layer in HAProxy's check status, such as L4TOUT or L7STS. Layer 6 is the TLS handshake.
local TCP, HTTP = 4, 7

local recovery_polls = 0

-- Some versions of HAProxy return 0 or 1, and Lua treats 0 as true.
local function is_draining(entry)
    local result = entry:is_draining()
    return result == true or result == 1
end

local function read_server(name, main)
    local fallback = core.backends["kube_api_fallback"].servers[name]
    local server = {main = main, fallback = fallback, status = main:get_stats().status, layer = HTTP}
    server.is_disabled = server.status:find("^MAINT") ~= nil
    server.is_withdrawn = server.is_disabled or is_draining(main)
    if server.status:find("^DOWN") then
        local check = core.backends["kube_api_checks"].servers[name]:get_stats()
        server.layer = tonumber((check.check_status or ""):match("L(%d)") or TCP)
        server.down_seconds = check.lastchg
        server.is_unusable = fallback:get_stats().status == "DOWN"
    end
    return server
end

local function update_fallback(server, best_layer)
    local is_excluded = server.is_withdrawn or server.layer < best_layer
    if is_excluded and not is_draining(server.fallback) then
        server.fallback:set_drain()
    elseif not is_excluded and is_draining(server.fallback) then
        server.fallback:set_ready()
    end
end

local function must_close(server, best_layer, another_passes)
    -- "DOWN 1/2" has passed its last check.
    if server.status ~= "DOWN" then
        return server.is_disabled
    end
    if server.is_unusable or (server.layer == TCP and best_layer > TCP) then
        return true
    end
    local others_may_follow = server.layer == HTTP and server.down_seconds < ONSET_SECONDS
    return another_passes and not others_may_follow and recovery_polls <= 0
end

local function close_connections(server)
    for _, entry in ipairs({server.main, server.fallback}) do
        if entry:get_stats().scur > 0 then
            entry:shut_sess()
        end
    end
end

local function poll()
    local servers, best_layer, one_is_up, one_passes = {}, TCP, false, false
    for name, main in pairs(core.backends["kube_api"].servers) do
        local server = read_server(name, main)
        table.insert(servers, server)
        -- "UP 1/2" has failed its last check.
        one_is_up = one_is_up or server.status:find("^UP") ~= nil
        one_passes = one_passes or server.status == "UP"
        if not server.is_withdrawn and not server.is_unusable then
            best_layer = math.max(best_layer, server.layer)
        end
    end
    recovery_polls = one_is_up and recovery_polls - 1 or RECOVERY_SECONDS * 1000 / POLL_MILLISECONDS
    for _, server in ipairs(servers) do
        update_fallback(server, best_layer)
        if must_close(server, best_layer, one_passes) then
            close_connections(server)
        end
    end
end

core.register_task(function()
    local reported
    while true do
        -- An error would otherwise end the task.
        local succeeded, problem = pcall(poll)
        if not succeeded and problem ~= reported then
            core.Alert("kube-api.lua: " .. tostring(problem))
            reported = problem
        end
        core.msleep(POLL_MILLISECONDS)
    end
end)
