namespace Quorate.ServiceDiscovery;

/// <summary>Chooses a registered instance for one attempt of a request.</summary>
/// <param name="catalog">The catalog.</param>
/// <param name="host">The name of the service.</param>
/// <param name="resolved">The URL from service discovery, whose instance is preferred.</param>
/// <param name="schemes">The schemes, in order of preference.</param>
internal sealed class Candidates(ServiceCatalog catalog, string host, Uri resolved, IReadOnlyList<string> schemes)
{
    private readonly List<string> _tried = [];

    /// <summary>Whether the URL has the name of the service rather than the address of an instance.</summary>
    public bool IsLeftToDns { get; init; }

    /// <summary>The instance of the previous attempt, if the resilience handler is retrying the request.</summary>
    public ServiceInstance? Previous { get; init; }

    public bool HasRegistered => catalog.Find(host).Registered.Any(one => schemes.Any(one.Serves));

    /// <summary>Returns an instance. If the last one has just left, this waits for its replacement.</summary>
    public async ValueTask<Choice?> ChooseAsync(CancellationToken cancellationToken)
    {
        Task? grace = null;
        while (true)
        {
            var change = catalog.NextChange;
            var choice = PickReachable() ?? ListChoices().FirstOrDefault();
            if (choice is not null)
            {
                return choice;
            }

            grace ??= Task.WhenAll(catalog.Find(host).Removed.Select(static one => one.Grace));
            if (grace.IsCompleted)
            {
                return null;
            }

            using var wake = CancellationTokenSource.CreateLinkedTokenSource(change, cancellationToken);
            await grace.WaitAsync(wake.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Returns an instance that the request has not tried, after one failed to connect.</summary>
    public Choice? ChooseAfter(ServiceInstance failed)
    {
        _tried.Add(failed.Address.Authority);
        return PickReachable();
    }

    private Choice? PickReachable() => ListChoices().FirstOrDefault(static one => one.Instance.TryUse());

    // Service discovery takes the instances in turn. The share of one that is skipped goes to the others at random.
    private IEnumerable<Choice> ListChoices() =>
        from scheme in schemes
        from one in catalog.Find(host).Registered.Shuffle()
            .OrderBy(one => one == Previous).ThenByDescending(one => one.IsAt(resolved))
        where one.Serves(scheme) && !_tried.Contains(one.Address.Authority)
        select new Choice(one, scheme);

    internal sealed record Choice(ServiceInstance Instance, string Scheme);
}
