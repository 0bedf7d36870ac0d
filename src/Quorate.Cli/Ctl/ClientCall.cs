using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Quorate.Cli.Ctl.Cluster;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Network;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl;

/// <summary>The client, options and output settings of one running client command.</summary>
internal sealed class ClientCall : IAsyncDisposable
{
    private readonly QuorateClient _client;
    private bool _hasResolved;

    public ClientCall(ConnectionOptions options, CliContext context)
    {
        (Options, Context) = (options, context);
        _client = new QuorateClient(
            options.WithoutUnchecked().ToClientOptions() with { OnReleaseFailed = WarnOfFailedRelease });
    }

    public IQuorateClient Client => _client;

    public ConnectionOptions Options { get; }

    public CliContext Context { get; }

    /// <summary>The output format.</summary>
    public OutputFormat Form { get; init; }

    /// <summary>Whether keys and values are printed in hexadecimal.</summary>
    public bool IsHex { get; init; }

    /// <summary>How the shell that runs the command writes keys; null on the command line.</summary>
    public ByteNotation? ShellNotation { get; init; }

    /// <summary>Whether the output format is JSON.</summary>
    public bool WantsJson => Form == OutputFormat.Json;

    /// <summary>Whether to print a table, either on request or because the output is a terminal.</summary>
    public bool WantsTable =>
        Form is OutputFormat.Table or OutputFormat.Wide || (Form == OutputFormat.Usual && Context.OutputIsTerminal);

    // Whether error messages may suggest --endpoints. False if that flag does not control this call's endpoints.
    private bool SuggestsEndpoints { get; init; } = true;

    // Whether this is the destination of make-mirror, whose errors must name the --dest- flags.
    private bool IsOtherCluster { get; init; }

    /// <summary>
    /// Creates a call with the same settings that contacts only one endpoint: either a configured endpoint, or a
    /// member's client URL.
    /// </summary>
    /// <exception cref="CommandException">The endpoint is invalid.</exception>
    public ClientCall At(string endpoint) => At(Options.ForReported(Parse(Options, endpoint)));

    /// <summary>A call with the same time limits to another cluster. It inherits no TLS or credentials.</summary>
    /// <exception cref="CommandException">The comma-separated endpoints are invalid.</exception>
    public ClientCall AtOtherCluster(string endpoints, ClientTlsOptions? tls, ClientCredentials? credentials)
    {
        var options = Options with { Tls = tls, Credentials = credentials };
        return At(options with { Endpoints = Parse(options, endpoints) }, isOtherCluster: true);
    }

    /// <summary>
    /// Prints an HTTP API response's header in the fields format, and returns the printer for the rest.
    /// </summary>
    public async Task<FieldPrinter> BeginFieldsAsync(AdminHeader header, CancellationToken cancellationToken)
    {
        var fields = new FieldPrinter(Context.Out);
        fields.PrintHeader(ClusterJson.ToHeader(header, await IdentifyAsync(header.Endpoint, cancellationToken)));
        return fields;
    }

    /// <summary>Makes a call, and retries within <c>--wait</c> while it definitely had no effect.</summary>
    /// <param name="ask">One call of the client.</param>
    /// <param name="cancellationToken">Cancels the call and its retries.</param>
    /// <exception cref="QuorateException">The call failed.</exception>
    public Task<T> AskAsync<T>(Func<IQuorateClient, Task<T>> ask, CancellationToken cancellationToken) =>
        AskAsync(ask, isAboutThisNode: false, cancellationToken);

    /// <summary>
    /// Makes a call with retries. Retries may continue beyond <c>--wait</c>, to let an election finish. Set
    /// <c>isAboutThisNode</c> to skip those extra retries if only the contacted node can fulfill the request, as when
    /// it is asked to step down.
    /// </summary>
    public Task<T> AskAsync<T>(
        Func<IQuorateClient, Task<T>> ask, bool isAboutThisNode, CancellationToken cancellationToken) =>
        Retry.RunAsync(
            () => ExplainFailureAsync(() => ask(Client), cancellationToken),
            fault => Options.RetryLimit(fault, isAboutThisNode),
            cancellationToken);

    /// <summary>Makes a call whose time grows with the store, and shows the elapsed time if it is slow.</summary>
    public Task<T> AskSlowAsync<T>(
        string title, Func<IQuorateClient, Task<T>> ask, CancellationToken cancellationToken) =>
        ProgressDisplay.DuringAsync(Context, title, () => AskAsync(ask, cancellationToken));

    /// <summary>Makes a streaming call, which is retried like any other until its first item arrives.</summary>
    /// <exception cref="QuorateException">The stream failed.</exception>
    public async IAsyncEnumerable<T> StreamAsync<T>(
        Func<IQuorateClient, IAsyncEnumerable<T>> ask, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        IAsyncEnumerator<T>? pieces = null;
        try
        {
            var isThere = await AskAsync(BeginAsync, cancellationToken);
            while (isThere)
            {
                yield return pieces!.Current;
                isThere = await ExplainFailureAsync(() => pieces.MoveNextAsync().AsTask(), cancellationToken);
            }
        }
        finally
        {
            await EndAsync();
        }

        async Task<bool> BeginAsync(IQuorateClient client)
        {
            await EndAsync();
            pieces = ask(client).GetAsyncEnumerator(cancellationToken);
            return await pieces.MoveNextAsync();
        }

        ValueTask EndAsync() => pieces?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <summary>Creates a printer for key and lease responses in the selected format.</summary>
    /// <param name="parts">What is printed of each key.</param>
    public ResponsePrinter NewPrinter(KeyParts parts = KeyParts.All) => Form switch
    {
        OutputFormat.Json => new JsonPrinter(Context.RawOut),
        OutputFormat.Fields => new FieldPrinter(Context.Out),
        _ when WantsTable => new TerminalPrinter(this, parts, IsHex) { IsTerminal = Context.OutputIsTerminal },
        _ => new LinePrinter(Context.RawOut, parts, IsHex) { IsTerminal = Context.OutputIsTerminal },
    };

    /// <summary>Prints a table, with all columns if the wide format is selected.</summary>
    public void Print(IReadOnlyList<TableColumn> columns, IReadOnlyList<TableRow> rows, bool withTitles = true) =>
        TablePrinter.Print(Context, columns, rows, isWide: Form == OutputFormat.Wide, withTitles);

    /// <summary>
    /// Fetches a node's status, to print its cluster and member ids along with an HTTP API response. The user's request
    /// has already succeeded, so a failure here only returns null, and prints a warning unless the output is JSON.
    /// </summary>
    public async Task<NodeStatus?> IdentifyAsync(string endpoint, CancellationToken cancellationToken)
    {
        try
        {
            return await Client.Admin.GetStatusAsync(endpoint, cancellationToken);
        }
        catch (QuorateException e)
        {
            if (!WantsJson)
            {
                Context.Error.WriteLine(
                    $"warning: cannot get the cluster and member IDs: {TerminalText.Escape(e.Message)}");
            }

            return null;
        }
    }

    public ValueTask DisposeAsync() => Client.DisposeAsync();

    private static IReadOnlyList<string> Parse(ConnectionOptions options, string endpoints) =>
        options.TryParseEndpoints(endpoints, out var parsed, out var error)
            ? parsed
            : throw CommandException.Usage(error);

    private ClientCall At(ConnectionOptions options, bool isOtherCluster = false) => new(options, Context)
    {
        SuggestsEndpoints = options.Endpoints.SequenceEqual(Options.Endpoints),
        IsOtherCluster = isOtherCluster,
    };

    private async Task<T> ExplainFailureAsync<T>(Func<Task<T>> ask, CancellationToken cancellationToken)
    {
        try
        {
            // A dead name server delays a lookup by as much as the default timeout, so the lookup gets its own.
            if (!_hasResolved)
            {
                await _client.ResolveEndpointsAsync(cancellationToken);
                _hasResolved = true;
            }

            return await ask();
        }
        catch (QuorateException e) when (e.Reason == QuorateErrorReason.Unauthenticated && Options.WithholdsCredentials)
        {
            throw e.WithMessage(
                $"credentials are not sent to {e.Endpoint}, because it does not use TLS{RejectionAdvice.ListEndpoint}");
        }
        catch (QuorateException e) when (IsOtherCluster && e.IsAboutSecurity)
        {
            throw new CommandException($"destination: {e.Message}{RejectionAdvice.ForDestination(e)}", e);
        }
        catch (QuorateException e)
        {
            var fault = e.Details is null ? await DiagnoseAsync(e, cancellationToken) : e;
            throw fault is { Reason: QuorateErrorReason.Unreachable, Details.Retryable: true }
                && SuggestsEndpoints && Options.Endpoints.Contains(fault.Endpoint)
                ? fault.WithMessage(fault.Message + AdviceFor(fault))
                : fault;
        }
    }

    private static string AdviceFor(QuorateException unreachable) =>
        unreachable.Message.Contains("TLS handshake timed out", StringComparison.Ordinal)
            ? RejectionAdvice.SlowHandshake
            : RejectionAdvice.NoNode;

    // Probes the endpoint over HTTP to get a more specific error. Unlike a gRPC error, the HTTP response shows whether
    // the port is a client port and whether the node belongs to a cluster.
    private async Task<QuorateException> DiagnoseAsync(QuorateException fault, CancellationToken cancellationToken)
    {
        var isUnreachable = fault.Reason == QuorateErrorReason.Unreachable;
        var isBrokenWrite = fault.OutcomeIsUnknown
            && fault.GetBaseException() is IOException or SocketException or HttpRequestException;
        if (!isUnreachable && !isBrokenWrite && fault.Reason != QuorateErrorReason.NoLeader)
        {
            return fault;
        }

        await using var probe = new QuorateClient(Options.WithoutWaiting().ToClientOptions());
        try
        {
            if (isBrokenWrite)
            {
                await probe.Admin.GetApiVersionAsync(cancellationToken);
                return fault;
            }

            return (await probe.Admin.GetStatusAsync(endpoint: null, cancellationToken)).IsUnconfigured
                ? new(fault.Reason, fault.Message, fault) { Details = new("unconfigured", Retryable: true) }
                : fault;
        }
        catch (QuorateException diagnosis) when (diagnosis.IsAccessDenied)
        {
            return fault;
        }
        catch (QuorateException diagnosis)
        {
            // The probe failed too. Its error may replace a write's "unknown outcome" error only if it shows that the
            // endpoint is not a client port. Such an endpoint cannot have applied the write.
            var isBetter = isUnreachable || (isBrokenWrite && diagnosis.Reason == QuorateErrorReason.Unsupported);

            // etcd has no such HTTP route. If it has come up since the failed attempt, the endpoint is right after all.
            var isForeign = diagnosis.Code == ClientErrors.BadResponse;
            return isBetter && !(isForeign && await ServesGrpcAsync(diagnosis.Endpoint)) ? diagnosis : fault;
        }

        async Task<bool> ServesGrpcAsync(string? endpoint)
        {
            try
            {
                await probe.Maintenance.GetStatusAsync(endpoint ?? probe.Endpoints[0], cancellationToken);
                return true;
            }
            catch (QuorateException error)
            {
                return error.ServerMessage is not null;
            }
        }
    }

    private void WarnOfFailedRelease(QuorateException error)
    {
        if (!Context.ErrorsAreJson)
        {
            Context.Error.WriteLine($"warning: {TablePrinter.Printable(error.Message)}");
        }
    }
}
