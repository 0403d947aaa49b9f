using Expert.Worker.Hosting;
using Mesh.Inference.Gpus;
using Mesh.Inference.Images;

if (args is [GpuProbe.Command, .. var probe])
    return GpuProbe.Run(probe);
if (args is [EncoderProgram.Command])
    return EncoderProgram.Run();
return await WorkerProgram.Service.RunAsync(args);
