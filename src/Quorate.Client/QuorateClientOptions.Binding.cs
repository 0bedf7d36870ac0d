using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Configuration;

namespace Quorate.Client;

// Configuration binders cannot use the normal properties. The source-generated binder silently skips init-only
// properties. The reflection binder appends to the default endpoint list and ignores a comma-separated value. Either
// would send calls to the wrong cluster. Changing init to set would break binary compatibility, so this file adds a
// settable property for each configuration key.
public sealed partial record QuorateClientOptions
{
    // A dummy configuration key. Binders skip a property mapped to it, as they find no value.
    internal const string NotBound = "(not bound)";

    /// <summary>Lets a configuration binder replace <see cref="Endpoints"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(Endpoints)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public IConfigurationSection? BoundEndpoints
    {
        get => null;
        set => _endpoints = SettingsReader.ReadEndpoints(value) ?? _endpoints;
    }

    /// <summary>Lets a configuration binder set <see cref="Tls"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(Tls)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public IConfigurationSection? BoundTls { get => null; set => _tls = SettingsReader.ReadTls(value, _tls); }

    /// <summary>Lets a configuration binder set <see cref="Credentials"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(Credentials)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public IConfigurationSection? BoundCredentials
    {
        get => null;
        set => _credentials = SettingsReader.ReadCredentials(value, _credentials);
    }

    /// <summary>Lets a configuration binder set <see cref="Prefix"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(Prefix)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public IConfigurationSection? BoundPrefix
    {
        get => null;
        set
        {
            if (value?.Value is { Length: > 0 } prefix)
            {
                SetPrefix(prefix, value.Path);
            }
        }
    }

    /// <summary>Lets a configuration binder set <see cref="ConnectTimeout"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(ConnectTimeout)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan BoundConnectTimeout { get => _connectTimeout; set => _connectTimeout = value; }

    /// <summary>Lets a configuration binder set <see cref="CallTimeout"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(CallTimeout)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan BoundCallTimeout { get => _callTimeout; set => _callTimeout = value; }

    /// <summary>Lets a configuration binder set <see cref="LeaderTimeout"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(LeaderTimeout)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan BoundLeaderTimeout { get => _leaderTimeout; set => _leaderTimeout = value; }

    /// <summary>Lets a configuration binder set <see cref="NeedsLeader"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(NeedsLeader)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public bool BoundNeedsLeader { get => _needsLeader; set => _needsLeader = value; }

    /// <summary>Lets a configuration binder set <see cref="SilenceMax"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(SilenceMax)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan BoundSilenceMax { get => _silenceMax; set => _silenceMax = value; }

    /// <summary>Lets a configuration binder set <see cref="PreferLeader"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(PreferLeader)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public bool BoundPreferLeader { get => _preferLeader; set => _preferLeader = value; }

    /// <summary>Lets a configuration binder set <see cref="WatchAnswersMax"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(WatchAnswersMax)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public int BoundWatchAnswersMax { get => _watchResponsesMax; set => _watchResponsesMax = value; }

    /// <summary>Lets a configuration binder set <see cref="KeyWatchesMax"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(KeyWatchesMax)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public int BoundKeyWatchesMax { get => _keyWatchesMax; set => _keyWatchesMax = value; }

    /// <summary>Lets a configuration binder set <see cref="KeyWatchLifetime"/>. Do not use it in code.</summary>
    [ConfigurationKeyName(nameof(KeyWatchLifetime)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan BoundKeyWatchLifetime { get => _keyWatchLifetime; set => _keyWatchLifetime = value; }
}
