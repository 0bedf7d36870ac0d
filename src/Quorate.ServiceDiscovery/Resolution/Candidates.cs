namespace Quorate.ServiceDiscovery;

/// <summary>Chooses the instance for one request. It never chooses one that left on purpose.</summary>
/// <param name="catalog">The catalog.</param>
/// <param name="host">The name of the service.</param>
/// <param name="resolved">The URL from service discovery, whose instance is preferred.</param>
/// <param name="schemes">The schemes, in order of preference.</param>
internal sealed class Candidates(ServiceCatalog catalog, string host, Uri resolved, IReadOnlyList<string> schemes)
{
    private static readonly TimeSpan ExpiryLookupWait = TimeSpan.FromSeconds(1);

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
            if (PickReachable(Registered()) is { } registered)
            {
                return registered;
            }

            // A network fault between a service and the cluster expires the leases of healthy instances.
            var removed = catalog.Find(host).Removed;
            grace ??= Task.WhenAll(removed.Select(static one => one.Grace));
            await Task.WhenAll(removed.Select(static Task (one) => one.MayBeUsed))
                .WaitAsync(ExpiryLookupWait, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var isLastTry = grace.IsCompleted;
            var choice = PickReachable(Registered()) ?? Report(PickReachable(Expired()))
                ?? Pick(Registered()) ?? (isLastTry ? Report(Pick(Expired())) : null);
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
    public Choice? ChooseAfter(Choice failed)
    {
        _tried.Add(failed.Instance.Address.Authority);
        return PickReachable(Registered().Where(IsUntried)) ?? Report(PickReachable(Expired().Where(IsUntried)));

        bool IsUntried(ServiceInstance one) => !_tried.Contains(one.Address.Authority);
    }

    private IEnumerable<ServiceInstance> Registered()
    {
        var registered = catalog.Find(host).Registered;
        return registered.Where(one => one.IsAt(resolved)).Concat(registered.Shuffle());
    }

    private IEnumerable<ServiceInstance> Expired() => catalog.Find(host).Removed
        .Where(static one => one is { Instance.IsOffered: true, MayBeUsed.IsCompletedSuccessfully: true })
        .Where(static one => one.MayBeUsed is { Result: true }).Select(static one => one.Instance).Shuffle();

    // An instance that is avoided after a slow or broken response is still running, and still owns its address.
    // Silence changes only the order, and never moves a request to an instance that has failed.
    private Choice? PickReachable(IEnumerable<ServiceInstance> instances) =>
        Pick(instances, one => one.TryPrefer(catalog.Time, mayProbe: one.IsAt(resolved)))
        ?? Pick(instances, one => one.TryUse(catalog.Time)) ?? Pick(instances, static one => !one.IsUnreachable);

    private Choice? Pick(IEnumerable<ServiceInstance> instances, Func<ServiceInstance, bool>? accepts = null) => (
        from scheme in schemes
        from one in instances
        where one.Serves(scheme) && accepts?.Invoke(one) != false
        select new Choice(one, scheme)).FirstOrDefault();

    private Choice? Report(Choice? expired)
    {
        if (expired?.Instance.TryMarkAsFallback() == true)
        {
            catalog.Logger.UsingRemovedInstance(expired.Instance.Service, expired.Instance.Address);
        }

        return expired;
    }

    internal sealed record Choice(ServiceInstance Instance, string Scheme);
}
