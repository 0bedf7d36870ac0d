using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.Extensions.Configuration;

/// <summary>
/// Publishes the keys of a <see cref="SettingsView"/> as configuration. The settings always come from a single
/// revision, and a failure leaves the previous ones in place.
/// </summary>
internal sealed class QuorateConfigurationProvider : ConfigurationProvider, IConfigurationStatus, IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ListenerTimeout = TimeSpan.FromSeconds(10);

    private readonly QuorateConfigurationSource _source;
    private readonly IQuorateClient _client;
    private readonly string _prefix;
    private readonly Layer[] _layers;
    private readonly LastKnownGoodFile? _file;
    private readonly FailureReporter _failures;
    private readonly HostObserver _hosts;

    // Guards the settings, the last-known-good file and the fields below. Change listeners run outside this lock,
    // because they may reload the configuration.
    private readonly Lock _gate = new();
    private CancellationTokenSource _following = new();
    private bool _isLoaded;
    private bool _isSaved;
    private WatchPeriod? _lastWithSettings;
    private string? _keptFile;
    private bool _isDisposed;

    public QuorateConfigurationProvider(QuorateConfigurationSource source, IQuorateClient client)
    {
        (_source, _client) = (source, client);
        var options = LeaseClient.OptionsOf(client.Lease);
        _layers = [.. source.Prefixes.Select(prefix => new Layer(prefix, source.Parser))];
        _prefix = string.Join(", ", _layers.Select(static layer => layer.Prefix));
        if (source.LastKnownGoodFile is { } path)
        {
            _file = new LastKnownGoodFile(Path.GetFullPath(path), _prefix, options.Prefix);
        }

        _failures = new FailureReporter(_prefix, source.OnLoadException, LeaseClient.SupervisorOf(client.Lease));
        _failures.UseLogging(source.LoggerFactory ?? options.LoggerFactory);

        // A client with a logger has logged its prefix itself.
        if (source.Client is null && options is { LoggerFactory: null, PrefixOrigin: { } origin })
        {
            _failures.LogOnce(logger => logger.PrefixUsed(options.Prefix.ToString(), origin));
        }

        _hosts = new HostObserver(this, OnHostBuilt);
    }

    public IQuorateClient Client => _client;

    public string? Failure => _failures.Description;

    /// <summary>Reads the keys, at startup and for <see cref="IConfigurationRoot.Reload"/>.</summary>
    public override void Load()
    {
        CancellationToken stopped;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _ = _following.CancelAsync();
            stopped = (_following = new CancellationTokenSource()).Token;
        }

        SettingsView? view = null;
        try
        {
            try
            {
                view = Blocking.Run(() => OpenAsync(CancellationToken.None));
                Apply(Blocking.Run(() => view.ReadAsync(CancellationToken.None)), stopped);
                _failures.Update(LoadStep.Notify, null);
            }
            catch (Exception error) when (error is QuorateException or FormatException)
            {
                Recover(error);
            }
        }
        catch
        {
            // Clean up here, because a configuration that fails to build does not dispose its providers.
            view?.Dispose();
            Dispose();
            throw;
        }

        _isLoaded = true;
        if (_source.ReloadOnChange)
        {
            _ = Task.Run(() => FollowAsync(view, stopped));
        }
        else
        {
            view?.Dispose();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _ = _following.CancelAsync();
        }

        _hosts.Dispose();
        if (_source.Client is null)
        {
            ((IDisposable)_client).Dispose();
        }
    }

    public override string ToString() => $"{nameof(QuorateConfigurationProvider)} for '{_prefix}'";

    private void OnHostBuilt(IServiceProvider services)
    {
        if (_source.LoggerFactory is null)
        {
            _failures.UseLogging(services.GetService<ILoggerFactory>());
        }

        if (_source.Client is null && _client is QuorateClient { Prefix.IsEmpty: true }
            && PrefixSetting.FindIn(services.GetService<IConfiguration>()) is { } setting)
        {
            _failures.LogOnce(logger => setting.WarnUnused(logger, $"the client of the configuration '{_prefix}'"));
        }
    }

    private async Task<SettingsView> OpenAsync(CancellationToken cancellationToken)
    {
        var view = await SettingsView.OpenAsync(
            _client, _layers, error => _failures.Update(LoadStep.Read, error), cancellationToken)
            .ConfigureAwait(false);
        _failures.Update(LoadStep.Read, null);
        return view;
    }

    // Handles a failed load: falls back to the last-known-good file, or throws if the application must not start.
    private void Recover(Exception error)
    {
        _failures.Record(error is FormatException ? LoadStep.Parse : LoadStep.Read, error);
        if (_isLoaded)
        {
            _failures.Notify(error);
            return;
        }

        var failure = $"Failed to load the configuration under '{_prefix}' from Quorate ({error.Message}).";
        if (_source is { IsNameUsedAsHost: true, ConnectionString: { } name } && error is QuorateException)
        {
            failure += $" '{name}' was used as a host, because no earlier source sets {ConnectionNames.PathOf(name)}.";
        }

        var isIgnored = _failures.IsIgnored(error);
        try
        {
            if (_file?.Read() is { } saved)
            {
                Data = ToData(saved);
                return;
            }
        }
        catch (InvalidDataException damage)
        {
            if (!_failures.IsIgnored(damage))
            {
                throw new InvalidDataException($"{failure} {damage.Message}", error);
            }
        }

        if (!isIgnored && !(_source.Optional && error is QuorateException))
        {
            throw new InvalidOperationException(
                error is QuorateException
                    ? $"{failure} To start without the cluster, set Optional or use an existing LastKnownGoodFile."
                    : failure,
                error);
        }
    }

    private async Task FollowAsync(SettingsView? view, CancellationToken stopped)
    {
        // The updates end when the provider or its client is disposed, or a later load has taken over.
        await LeaseClient.SupervisorOf(_client.Lease).RunAsync("configuration reload", UpdateAsync, stopped)
            .ConfigureAwait(false);
        view?.Dispose();

        // Wait before reporting that the client was disposed. That is normal at shutdown, when the host disposes the
        // client shortly before this provider.
        await Task.Delay(RetryDelay, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stopped.IsCancellationRequested)
        {
            _failures.Update(LoadStep.Read, new ObjectDisposedException(null, "Its client has been disposed."));
        }

        async Task UpdateAsync()
        {
            while (view is null)
            {
                await Task.Delay(RetryDelay, stopped).ConfigureAwait(false);
                try
                {
                    view = await OpenAsync(stopped).ConfigureAwait(false);
                }
                catch (QuorateException error)
                {
                    _failures.Update(LoadStep.Read, error);
                }
            }

            await foreach (var stored in view.WatchAsync(_source.ReloadDelay, stopped).ConfigureAwait(false))
            {
                await ReloadAsync(stored, stopped).ConfigureAwait(false);
            }
        }
    }

    private async Task ReloadAsync(StoredSettings snapshot, CancellationToken stopped)
    {
        var step = LoadStep.Parse;
        try
        {
            if (Apply(snapshot, stopped))
            {
                step = LoadStep.Notify;
                await Task.Run(OnReload, stopped).WaitAsync(ListenerTimeout, stopped).ConfigureAwait(false);
                _failures.Update(step, null);
            }
        }
        catch (TimeoutException)
        {
            _failures.Update(step, new TimeoutException("A change listener is blocked, and may delay the others."));
        }
        catch (Exception error) when (!stopped.IsCancellationRequested)
        {
            // Change listeners can throw too, for example an options monitor whose validation fails. Report the error
            // and continue, because the next change may fix it.
            _failures.Update(step, error);
        }
    }

    // Returns whether any setting has changed.
    private bool Apply(StoredSettings snapshot, CancellationToken stopped)
    {
        List<KeyWarning> warnings = [];
        var data = ToData(
            _layers.Zip(snapshot.Layers).SelectMany(layer => layer.First.Parse(layer.Second, warnings)));

        // Only the watches can tell whether deletes have caused an empty result. They report a change shortly.
        var isUnexplained = data.Count == 0 && snapshot.IsAheadOfWatches && _isLoaded;
        Exception? saveError = null;
        bool isChanged;
        EmptyResult? empty;
        lock (_gate)
        {
            if (stopped.IsCancellationRequested)
            {
                return false;
            }

            isChanged = data.Count != Data.Count
                || data.Any(pair => !Data.TryGetValue(pair.Key, out var old) || old != pair.Value);
            if (isUnexplained)
            {
                _isSaved = false;
            }
            else
            {
                saveError = Save(data, snapshot, isChanged);
            }

            Data = isChanged ? data : Data;
            empty = data.Count == 0 && !isUnexplained ? new EmptyResult(_source.Optional, _keptFile) : null;
        }

        _failures.RecordWarnings(warnings);
        _failures.RecordEmpty(empty);
        if (saveError is not null && !_isLoaded)
        {
            _failures.Record(LoadStep.Save, saveError);
            _failures.Notify(saveError);
        }
        else
        {
            _failures.Update(LoadStep.Save, saveError);
        }

        _failures.Update(LoadStep.Parse, null);
        return isChanged;
    }

    // Returns the error if the last-known-good file could not be written.
    private Exception? Save(Dictionary<string, string?> data, StoredSettings snapshot, bool isChanged)
    {
        var wereDeleted = !snapshot.IsAheadOfWatches && snapshot.Period == _lastWithSettings;
        if (data.Count > 0)
        {
            _lastWithSettings = snapshot.Period;
        }

        try
        {
            if (_file is not null && (isChanged || !_isSaved))
            {
                var isWritten = _file.TryWrite(data, snapshot.Revision, wereDeleted);
                _keptFile = isWritten ? null : _file.FullPath;
            }

            _isSaved = true;
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            _isSaved = false;
            return error;
        }
    }

    // Configuration keys ignore case. A later setting overrides an earlier one.
    private static Dictionary<string, string?> ToData(IEnumerable<KeyValuePair<string, string?>> settings)
    {
        var data = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var (key, value) in settings)
        {
            data[key] = value;
        }

        return data;
    }
}
