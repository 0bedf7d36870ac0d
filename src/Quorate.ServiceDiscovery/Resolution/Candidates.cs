using static Quorate.ServiceDiscovery.ServiceInstance;

namespace Quorate.ServiceDiscovery;

/// <summary>Chooses the instance for one request. It never chooses one that left on purpose.</summary>
/// <param name="catalog">The catalog.</param>
/// <param name="host">The name of the service.</param>
/// <param name="resolved">The URL from service discovery, whose instance is preferred.</param>
/// <param name="schemes">The schemes, in order of preference.</param>
internal sealed class Candidates(ServiceCatalog catalog, string host, Uri resolved, IReadOnlyList<string> schemes)
{
    private static readonly TimeSpan ExpiryLookupWait = TimeSpan.FromSeconds(1);
    private static readonly Condition[] Conditions = Enum.GetValues<Condition>();

    private readonly List<string> _tried = [];

    /// <summary>Whether the URL has the name of the service rather than the address of an instance.</summary>
    public bool IsLeftToDns { get; init; }

    public bool HasRegistered => catalog.Find(host).Registered.Any(one => schemes.Any(one.Serves));

    /// <summary>Returns the best instance. If the last one has just left, this waits for its replacement.</summary>
    public async ValueTask<Choice?> ChooseAsync(CancellationToken cancellationToken)
    {
        Task? grace = null;
        while (true)
        {
            var change = catalog.NextChange;
            if (PickRegistered() is { } registered)
            {
                return registered;
            }

            // A network fault between a service and the cluster expires the leases of healthy instances.
            var removed = catalog.Find(host).Removed;
            grace ??= Task.WhenAll(removed.Select(static one => one.Grace));
            await Task.WhenAll(removed.Select(static Task (one) => one.MayBeUsed))
                .WaitAsync(ExpiryLookupWait, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var isLastTry = grace.IsCompleted;
            var choice = PickRegistered() ?? PickExpired() ?? PickRegistered(Condition.Unreachable)
                ?? (isLastTry ? PickExpired(Condition.Unreachable) : null);
            if (choice is not null || isLastTry)
            {
                return choice;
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
        return PickRegistered() ?? PickExpired();
    }

    // An instance that has failed after connecting is still running, and so is better than one whose lease expired.
    private Choice? PickRegistered(Condition worst = Condition.Failed)
    {
        var registered = catalog.Find(host).Registered;
        return Pick(registered.Where(one => one.IsAt(resolved)).Concat(registered.Shuffle()), worst);
    }

    private Choice? PickExpired(Condition worst = Condition.Failed)
    {
        var expired = catalog.Find(host).Removed
            .Where(static one => one is { Instance.IsOffered: true, MayBeUsed.IsCompletedSuccessfully: true })
            .Where(static one => one.MayBeUsed is { Result: true });
        var choice = Pick(expired.Select(static one => one.Instance).Shuffle(), worst);
        choice?.Instance.OnFallback();
        return choice;
    }

    // While another instance is responsive, only a request that service discovery sent to an instance may probe it.
    // An instance that returns errors at once is never silent. It keeps its own requests, but for those of other
    // instances it is no better than a silent one.
    private Choice? Pick(IEnumerable<ServiceInstance> instances, Condition worst) => (
        from condition in Conditions
        where condition <= worst
        from scheme in schemes
        from one in instances
        let mayProbe = condition != Condition.Responsive || one.IsAt(resolved)
        where one.Serves(scheme) && !_tried.Contains(one.Address.Authority)
            && (mayProbe || !one.HasServerError) && one.TryUse(condition, mayProbe)
        select new Choice(one, scheme)).FirstOrDefault();

    internal sealed record Choice(ServiceInstance Instance, string Scheme);
}
