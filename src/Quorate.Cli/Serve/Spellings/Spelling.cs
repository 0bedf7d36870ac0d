using Quorate.Cli.Serve.Settings;
using Quorate.Server;

namespace Quorate.Cli.Serve.Spellings;

/// <summary>
/// The command-line flag style of another system, such as etcd or Permazen. A style only translates its flags into the
/// common settings, which are validated in one place for all styles.
/// </summary>
internal abstract class Spelling
{
    /// <summary>The name of the system whose flags this style accepts, for use in messages.</summary>
    public abstract string Owner { get; }

    /// <summary>The flags that are specific to this style.</summary>
    public abstract IReadOnlyList<ServeFlag> Flags { get; }

    /// <summary>The first of this style's flags on the command line; null if there is none.</summary>
    public virtual string? FirstUsed(GivenFlags given) => given.FirstOf(Flags)?.Written;

    /// <summary>Translates the given flags into common settings.</summary>
    public abstract void Translate(GivenFlags given, SettingDraft draft);

    /// <summary>The value of one of this style's flags; null if it was not given.</summary>
    protected RawSetting? Find(GivenFlags given, string name) => given.Find(Flags.First(flag => flag.Name == name));

    /// <summary>
    /// Records an error if one of etcd's initial cluster flags was given. Used by the flag styles in which a node
    /// starts alone or joins an existing cluster.
    /// </summary>
    protected void RejectStartList(GivenFlags given, SettingDraft draft)
    {
        if (given.FirstOf(EtcdSpelling.StartListFlags) is { } listed)
        {
            draft.Fault(
                $"{listed.Written} cannot be used with {FirstUsed(given)} ({Owner}): in that flag style, add nodes "
                + "one at a time with --join or `quorate member add`");
        }
    }
}
