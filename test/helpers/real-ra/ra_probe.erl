%% Boots the real ra on Raft directories and reports what its members contain. One process serves
%% many boots. It reads one JSON request per line and answers on a line that starts with "probe ".
-module(ra_probe).
-export([serve/0]).
%% The state machine of every group.
-export([init/1, apply/3]).
%% Replaces epmd and DNS, so that only the peers named in a `join` request can be reached.
-export([start_link/0, register_node/3, listen_port_please/2, address_please/3]).

-define(MACHINES, ['Elixir.Malachi.Cluster.MetadataMachine', 'Elixir.Malachi.Cluster.RingMachine',
                   'Elixir.Malachi.Auth.UserMachine', 'Elixir.Malachi.Auth.LockoutMachine',
                   'Elixir.Malachi.Auth.AclMachine', 'Elixir.Malachi.Cluster.LeaseMachine',
                   'Elixir.Malachi.Cluster.PolicyMachine',
                   'Elixir.Malachi.Cluster.ClusterFlagsMachine']).
-define(JOIN_TIMEOUT_MS, 15000).

start_link() -> ignore.

register_node(_Name, Port, _Family) ->
    persistent_term:put(port, Port),
    {ok, 1000}.

listen_port_please(_Name, _Host) -> {ok, 0}.

address_please(Name, Host, _Family) ->
    Node = iolist_to_binary(lists:concat([Name, "@", Host])),
    case persistent_term:get(peers, #{}) of
        #{Node := Port} -> {ok, {127, 0, 0, 1}, Port, 6};
        _ -> {error, nxdomain}
    end.

init(_Config) -> {probe, []}.

apply(_Meta, {machine_version, _, _}, State) -> {State, ok};
apply(_Meta, Command, {probe, Commands}) -> {{probe, [Command | Commands]}, ok};
apply(Meta, Command, Snapshot) -> ?MODULE:apply(Meta, Command, {probe, [Snapshot]}).

serve() ->
    logger:set_primary_config(level, none),
    lists:foreach(fun define_machine/1, ?MACHINES),
    application:load(ra),
    reply(#{port => persistent_term:get(port, 0)}),
    loop().

loop() ->
    case io:get_line("") of
        eof -> halt(0);
        Line -> reply(handle(json:decode(list_to_binary(Line)))), loop()
    end.

reply(Answer) -> io:format("probe ~ts~n", [json:encode(Answer)]).

%% Resumes the registered members while no peer is reachable, so they show what is on this disk.
handle(#{<<"boot">> := Directory}) ->
    application:set_env(ra, data_dir, binary_to_list(Directory)),
    {ok, _} = application:ensure_all_started(ra),
    attempt(fun() ->
        {ok, _} = ra_system:start_default(),
        Groups = [Group || {Group, _} <- ra_directory:list_registered(default)],
        Members = maps:from_list([{Group, attempt(fun() -> resume(Group) end)} || Group <- Groups]),
        use_tables(),
        #{members => Members}
    end);
%% Connects to the peers. Every member then waits until it has applied a command of its own.
handle(#{<<"join">> := Peers}) ->
    persistent_term:put(peers, Peers),
    [net_kernel:connect_node(binary_to_atom(Peer)) || Peer := _ <- Peers],
    Groups = [Group || {Group, _} <- ra_directory:list_registered(default)],
    Deadline = erlang:monotonic_time(millisecond) + ?JOIN_TIMEOUT_MS,
    #{members => maps:from_list([{Group, attempt(fun() -> catch_up(Group, Deadline) end)}
                                 || Group <- Groups])};
handle(#{<<"stop">> := _}) ->
    persistent_term:put(peers, #{}),
    catch ra_system:stop_default(),
    application:stop(ra),
    lists:foreach(fun erlang:disconnect_node/1, nodes()),
    #{}.

attempt(Action) ->
    try Action()
    catch _:Reason -> #{error => iolist_to_binary(io_lib:format("~0P", [Reason, 20]))}
    end.

resume(Group) ->
    ok = ra:restart_server(default, {Group, node()}),
    {ok, #{log := #{last_index := Last}}, _} = ra:member_overview({Group, node()}),
    #{lastIndex => Last}.

%% A table with a corrupt hash table or free list opens, and fails when a row is written.
use_tables() ->
    #{directory_rev := Names, log_meta := Meta} = maps:get(names, ra_system:fetch(default)),
    [ok = Change || Table <- [Names, Meta],
                    Change <- [dets:insert(Table, {probe, <<"probe">>}), dets:delete(Table, probe)]].

catch_up(Group, Deadline) ->
    Member = {Group, node()},
    Marker = {probe, node()},
    case ra:process_command(Member, Marker, 200) of
        {ok, _, _} -> timer:sleep(5);
        _ -> timer:sleep(20)
    end,
    case {ra:local_query(Member, fun(State) -> State end), erlang:monotonic_time(millisecond)} of
        {_, Now} when Now > Deadline -> error(no_progress);
        {{ok, {_, {probe, Commands}}, _}, _} ->
            case lists:member(Marker, Commands) of
                true -> summary([Command || Command <- Commands, not is_marker(Command)]);
                false -> catch_up(Group, Deadline)
            end;
        {{ok, _, _}, _} -> catch_up(Group, Deadline)
    end.

is_marker({probe, _}) -> true;
is_marker(_) -> false.

summary(Commands) ->
    Digest = erlang:md5(term_to_binary(Commands, [deterministic])),
    #{commands => length(Commands), digest => binary:encode_hex(Digest)}.

define_machine(Module) ->
    Source = io_lib:format(
        "-module(~w). -export([init/1, apply/3, version/0, which_module/1]). "
        "init(C) -> ra_probe:init(C). apply(M, C, S) -> ra_probe:apply(M, C, S). "
        "version() -> 100. which_module(_) -> ~w.", [Module, Module]),
    {ok, Module, Code} = compile:forms(merl:quote(lists:flatten(Source))),
    {module, Module} = code:load_binary(Module, "generated", Code).
