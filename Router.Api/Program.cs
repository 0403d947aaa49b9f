using Mesh.Accounts.Keys;
using Router.Api;

return args switch
{
    ["keys", ..] => KeyCommand.Run(args, Console.Out, Console.Error),
    [RouterProgram.TrialCommand, var file] => RouterProgram.TryTokenizer(file),
    [RouterProgram.ConvertCommand, var pixels] => RouterProgram.ConvertImage(pixels),
    [RouterProgram.ExtractCommand] => RouterProgram.ExtractText(),
    _ => await RouterProgram.Service.RunAsync(args),
};
